"""A store is told from the exercises and from role classes by its text alone."""

import pytest

from orchestrator.trial.store.recognition import is_store_file
from paxos.grading.exercises.file import skeleton
from tests.support.core.submissions import LACKING, RIGHT, SAVED
from tests.support.paths import ROOT

SKELETON = (ROOT / "examples/skeletons/store/store.py").read_text()
NODE = "class Node(Acceptor):\n    def on_request(self, request):\n        self.io.reply(request)\n"
STORES = {
    "skeleton": SKELETON.encode(),
    "syntax error": SKELETON.replace("class Node:", "class Node(").encode(),
    "wide encoding": SKELETON.replace("\n", "\r\n").encode("utf-16"),
    "cp1252": f"# José\n{SKELETON}".encode("cp1252"),
    "misspelt handler": SKELETON.replace("on_request", "on_reqest").encode(),
    "own roles": f"class Acceptor: ...\nclass Voter(Acceptor): ...\n{SKELETON}".encode(),
    "own module paxos": f"from paxos import Acceptor\n{NODE}".encode(),
    "only the node": NODE.encode(),
    "only the call": b"from plumbing import main\nfrom replica import Replica\nmain(Replica)\n",
    "call on one line": b'import a, b\nif __name__ == "__main__": a.main(b.Node)\n',
}
OTHERS = {
    **SAVED,
    **{name: text.encode() for name, text in LACKING.items()},
    "starter file": skeleton().encode(),
    "exercises beside a store": f"{RIGHT}\n{SKELETON}".encode(),
    "imported role": b"from mine import MyAcceptor, main\nmain(MyAcceptor)\n",
    "renamed role": b"from paxos import Acceptor as A\nclass Mine(A): ...\nmain(Mine)\n",
    "script": b"import sys\ndef main(words): ...\nmain(sys.argv)\n",
}


@pytest.mark.parametrize("name", [*STORES, *OTHERS])
def test_file_is_recognised_as_a_store_only_if_it_is_one(name, tmp_path):
    (tmp_path / "file.py").write_bytes((STORES | OTHERS)[name])
    assert is_store_file(tmp_path / "file.py") == (name in STORES)


def test_no_example_or_variant_is_a_store():
    files = [*(ROOT / "examples").glob("*.py"), *(ROOT / "paxos/variants").rglob("*.py")]
    assert not list(filter(is_store_file, [*files, ROOT, ROOT / "absent.py"]))
