"""Every CSS variable that the web UI's styles use is defined."""

import re

from tests.support.paths import ROOT

WEB = ROOT / "web"


def test_each_variable_of_the_styles_is_set() -> None:
    """A browser silently ignores a variable that is not set."""
    # The manual's styles use its theme's variables. test_manual.py checks those.
    features = [one for one in WEB.glob("*/*.css") if one.parent.name != "manual"]
    styles = "".join(one.read_text("utf-8") for one in [WEB / "style.css", *features])
    assert set(re.findall(r"var\((--[\w-]+)", styles)) <= set(re.findall(r"(--[\w-]+):", styles))
