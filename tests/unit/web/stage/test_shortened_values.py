"""Values that are shown side by side stay different when they are cut."""

import random

from tests.support.web.nodejs import ask_node


def shortened(groups, max_chars):
    return ask_node("ring/shorten.mjs", {"groups": groups, "maxChars": max_chars})


def test_a_value_is_cut_at_its_end_unless_the_difference_is_there():
    groups = [["cas lock=alice", "cas lock=bob"], ["cas lock=alice", "fruit=pineapple", "x=1"]]
    assert shortened(groups, 8) == [["ca…alice", "cas…bob"], ["cas loc…", "fruit=p…", "x=1"]]


def test_similar_values_stay_different_and_fit():
    rng = random.Random(1)
    groups = []
    for _ in range(300):
        base = "".join(rng.choices("abc =", k=rng.randint(8, 30))).strip() + "z"
        places = rng.choices(range(len(base) + 1), k=2)
        others = [
            base[:at] + letter + base[at + 1 :] for at, letter in zip(places, "XY", strict=True)
        ]
        groups.append([base, *others])
    for texts, cut in zip(groups, shortened(groups, 8), strict=True):
        assert len(set(cut)) == 3, (texts, cut)
        assert max(map(len, cut)) <= 8, (texts, cut)
