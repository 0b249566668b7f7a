"""``code.json`` changes with the web UI's scripts, so that browsers drop their indexes."""

from orchestrator.web.files import code_json


def test_hash_changes_exactly_when_a_script_does(tmp_path):
    files = {name: tmp_path / name for name in ("indexer.js", "style.css")}
    for path in files.values():
        path.write_text("one")
    before = code_json(files)
    files["style.css"].write_text("two")
    assert code_json(files) == before
    files["indexer.js"].write_text("two")
    assert code_json(files) != before
