"""A node can restart in a live run while a link is cut."""

import pytest

from tests.support.web.faults import site
from tests.support.web.server import Page as Site

__all__ = ["site"]

pytestmark = [pytest.mark.timeout(600)]


def test_one_way_cut_does_not_block_a_restart(site: Site) -> None:
    """The link is ready at neither end, so start, resume and heal must not wait for it."""
    cut = {"name": "one-way", "from": ["n1"], "to": ["n3"]}
    site.command(cut_one_way=cut)
    site.command(isolate="n3")
    site.command(restart="n2")
    site.command(pause="n3")
    site.command(resume="n3")
    site.command(heal=["isolate n3"])
    assert [fault["name"] for fault in site.live()["faults"]] == ["one-way"]
    assert site.command(heal="all")["sentence"].startswith("The one-way cut is healed")
