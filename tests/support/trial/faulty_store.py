"""A lin-kv program that misbehaves in the way that its first argument names.

It appends its own process id and that of a detached child to the file in `PIDS`, if that is set.
"""

# ruff: noqa: T201, PTH123
import json
import os
import subprocess
import sys
import time

HOW = sys.argv[1]
ENDLESS = {
    "floods-one-line": "x" * 65536,
    "floods-blank-lines": "\n" * 65536,
    "floods-replies": '{"src": "n0", "dest": "c0", "body": {"type": "init_ok"}}\n' * 1000,
    "floods-peers": '{"src": "n0", "dest": "n1", "body": {}}\n' * 1000,
}


def reply(request, **body):
    body["in_reply_to"] = request["body"]["msg_id"]
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": body}), flush=True)


if path := os.environ.get("PIDS"):
    child = subprocess.Popen(["sleep", "600"], start_new_session=True)
    with open(path, "a") as file:
        file.write(f"{os.getpid()}\n{child.pid}\n")
if HOW == "never-reads":
    time.sleep(600)
init, data = json.loads(sys.stdin.readline()), {}
if HOW == "greets":
    for peer in init["body"]["node_ids"]:
        print(json.dumps({"src": init["dest"], "dest": peer, "body": {}}), flush=True)
    for _ in init["body"]["node_ids"]:
        sys.stdin.readline()
if HOW == "refuses":
    print("thread 'main' panicked at main.rs:1", *["retrying"] * 9, sep="\n", file=sys.stderr)
reply(init, type="init_ok")
if HOW == "stops-reading":
    time.sleep(600)
while HOW in ENDLESS:
    sys.stdout.write(ENDLESS[HOW])
for request in map(json.loads, sys.stdin):
    if HOW == "crashes":
        sys.exit("out of cheese")
    elif HOW == "logs-to-stdout":
        print("\x1b[31mgot a request", flush=True)
    elif HOW == "calls-service":
        print(json.dumps({**request, "dest": "lin-kv"}), flush=True)
    elif HOW == "unknown-dest":
        print(json.dumps({**request, "dest": "node0"}), flush=True)
    elif HOW == "greets" and init["dest"] == "n0" and request["body"]["type"] != "cas":
        body = request["body"]
        data[body["key"]] = body.get("value", data.get(body["key"]))
        reply(request, type=f"{body['type']}_ok", value=data[body["key"]])
    elif HOW == "starts-full":
        reply(request, type="read_ok", value=7)
    else:
        reply(request, type="error", code=11, text="no leader")
