"""A user of Live cluster, who checks that the web UI agrees with the cluster."""

import json
import os
import re
import subprocess
import sys

from playwright.sync_api import expect

from orchestrator.utils.paths import HOME_VARIABLE
from tests.support.web.page import LIMIT_MS, action, choose, settled
from tests.support.web.server import Listener
from tests.support.web.stage import control, node

SOON = {"timeout": LIMIT_MS}


class User:
    """Uses the page's visible controls. Faults affect only n3, so that n1 decides each request."""

    def __init__(self, open_tab, site, home, protocol):
        self.open_tab = open_tab
        self.page = open_tab()
        self.other_page = None
        self.site = site
        self.home = home
        self.protocol = protocol
        self.request_count = 0

    def start_nodes(self):
        expect(self.page.locator("#ring .flight").first).to_be_attached(**SOON)
        choose(self.page, "Live cluster")
        self.page.locator("#live-protocol").select_option(self.protocol)
        posts = []

        def record(request):
            posts.append(request.url.rpartition("/")[2])

        self.page.on("request", record)
        # Both clicks come before the next frame, which removes the button.
        action(self.page, "begin-run").evaluate("button => (button.click(), button.click())")
        self.enter()
        self.page.remove_listener("request", record)
        assert posts.count("begin") == 1

    def enter(self):
        choose(self.page, "Live cluster")
        expect(self.page.locator(".chip.now, .go-live")).to_be_visible(**SOON)

    def has_details(self):
        settled(self.page)
        return self.page.locator(".scrubber").count() > 0

    def details(self):
        choose(self.page, "Details")

    def visit(self, section):
        """Open another section, while another user gives a command."""
        choose(self.page, section)
        live = self.site.live()
        title = self.page.locator("header .title")
        expect(title).not_to_have_attribute("data-run", live["run"], **SOON)
        verb = "resume" if live["paused"] else "start" if live["down"] else "kill"
        with Listener(self.site, after=live["line_count"]) as listener:
            self.site.command(**{verb: "n3"})
            listener.until("fault_applied" if verb == "kill" else "fault_undone")
        settled(self.page)
        self.enter()

    def reload(self):
        self.page.reload()
        expect(self.page.locator(".chip.now")).to_be_visible(**SOON)

    def switch_tab(self):
        """Continue in the other tab, which is opened first if there is none."""
        other = self.other_page or self.open_tab()
        self.page, self.other_page = other, self.page
        self.page.bring_to_front()
        self.enter()

    def open_from_runs(self):
        choose(self.page, "Tour")
        choose(self.page, "Runs")
        self.page.locator(".runs .run", has_text=self.site.live()["run"]).click()
        expect(self.page.locator(".chip.now")).to_be_visible(**SOON)

    def press(self, on_stage, in_details):
        """Press a playback button, if it is there and enabled."""
        buttons = (
            self.page.locator(".controls .group").first.locator("button").nth(in_details)
            if self.has_details()
            else self.page.locator(".go:not([hidden]) button").nth(on_stage)
        )
        # Playback may disable the button at any time, so do not wait for it.
        buttons.evaluate_all("all => all.forEach(button => button.click())")

    def go_live(self):
        settled(self.page)
        self.page.locator(".go-live").evaluate_all("all => all.forEach(button => button.click())")
        expect(self.page.locator(".chip.now")).to_be_visible()

    def give(self, *clicks):
        """Give a command on the stage, in the present."""
        if self.has_details():
            self.details()
        self.go_live()
        self.expect_present()
        with self.page.expect_response("**/live/commands") as reply:
            for click in clicks:
                click()
        assert reply.value.ok, reply.value.text()

    def request(self):
        tool = "#tool-put" if self.protocol == "multi" else "#tool-propose"
        self.give(control(self.page, tool).click, control(self.page, "n1").click)
        self.request_count += 1

    def decide_next(self):
        """Let another user decide a new instance or slot, with a value that no other one has."""
        self.request_count += 1
        request = {"at": "n1", "value": f"v{self.request_count}"}
        if self.protocol == "multi":
            self.site.command(put={**request, "key": "x"})
        else:
            self.site.command(propose={**request, "instance": "new"})

    def use_menu(self, label):
        button = self.page.locator(".node-menu").get_by_role("button", name=label, exact=True)
        self.give(node(self.page, "n3").click, button.click)

    def fault(self, label):
        live = self.site.live()
        self.use_menu("Resume" if live["paused"] else "Start" if live["down"] else label)

    def partition_or_heal(self):
        names = ["#tool-heal"] if self.site.live()["faults"] else ["#tool-partition", "n3", "Apply"]
        self.give(*(control(self.page, name).click for name in names))

    def stored_value(self):
        """Return the latest value, as ``paxos-lab state`` reports it."""
        command = [sys.executable, "-m", "orchestrator", "state", "--json"]
        environment = {**os.environ, HOME_VARIABLE: str(self.home)}
        state = json.loads(subprocess.check_output(command, env=environment, timeout=120))
        if self.protocol == "multi":
            return state["store"]["entries"][-1]["value"]
        return state["instances"][-1]["nodes"]["n1"]["disk"]["accepted"]["value"]

    def expect_present(self):
        """Wait, without a click, until the ring and the tables agree with the cluster."""
        live = self.site.live()
        for name in live["members"]:
            status = (
                "down" if name in live["down"] else "paused" if name in live["paused"] else "up"
            )
            look = re.compile(rf"\b{status}\b")
            expect(node(self.page, name)).to_have_class(look, **SOON)
            rows = f'.acceptors tbody tr:has(th:text-matches("^{name}")), [data-row="{name}"]'
            for row in self.page.locator(rows).all():
                expect(row).to_have_class(look, **SOON)
        expect(self.page.locator("#ring .wall-label")).to_have_count(len(live["faults"]), **SOON)

    def rest(self):
        """Check the page's claim: it shows the present, or offers the way back there."""
        settled(self.page)
        if self.page.locator(".chip.now").count() == 0:
            self.go_live()
        self.expect_present()
        if self.request_count > 0:
            self.expect_value()

    def expect_value(self):
        reply = "command_completed" if self.protocol == "multi" else "propose_completed"
        with Listener(self.site) as listener:
            for _ in range(self.request_count):
                listener.until(reply)
        is_store = self.protocol == "multi" and self.has_details()
        place = ".store table" if is_store else ".acceptors" if self.has_details() else "#ring"
        expect(self.page.locator(place)).to_contain_text(self.stored_value(), **SOON)
