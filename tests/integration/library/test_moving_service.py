"""``examples/tickets.py`` grows, moves to other nodes and changes an address while a client writes."""

import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
from contextlib import suppress

import pytest

from tests.support.multi.library_nodes import reserved_addresses
from tests.support.thorough import THOROUGH
from tests.support.watchdog import marked

ZSH = pytest.param("zsh -f", marks=pytest.mark.needs("zsh"))
PORTS = [*range(8001, 8009), *range(9001, 9010)]

START_FOUNDERS = r"""
data=moving
mkdir $data 2> /dev/null && echo tickets-$(date +%s) > $data/cluster &&
  openssl req -x509 -newkey rsa:3072 -nodes -days 36500 -subj /CN=paxos \
    -keyout $data/cluster.pem -out $data/cluster.pem 2> /dev/null &&
  for n in 1 2 3; do
    python tickets.py create $n --cluster $(cat $data/cluster) --data $data/n$n
  done
is_running() { kill -0 $(cat $data/$1.pid 2> /dev/null) 2> /dev/null; }
start() {
  is_running n$1 && return
  python tickets.py run "$@" --key-file $data/cluster.pem --data $data/n$1 \
    2>> $data/n$1.log &
  echo $! > $data/n$1.pid
}
stop() {
  is_running $1 && kill $(cat $data/$1.pid) && wait $(cat $data/$1.pid)
  rm -f $data/$1.pid
}
await_vote() {
  curl --silent --fail --retry 60 --retry-delay 1 --retry-connrefused \
    127.0.0.1:800$1/health > /dev/null && echo "n$1 votes"
}
for n in 1 2 3; do start $n --cluster $(cat $data/cluster); done
await_vote 1 && await_vote 2 && await_vote 3
"""

START_CLIENT = r"""
ticket() { curl --silent --fail --max-time 10 -X PUT 127.0.0.1:800$1/tickets/$2; }
write() {
  for round in $(seq 2000); do
    for n in 1 2 3 4 5 6 7 8; do
      number=$(ticket $n guest-$round-$n) && echo guest-$round-$n $number
    done
    sleep 0.5
  done
}
is_running client || { write >> $data/acknowledged & echo $! > $data/client.pid; }
"""

GROW_TO_FIVE = r"""
change() {
  : > $data/reply
  curl --silent --show-error --fail-with-body --retry 3 --output $data/reply "$@" && return
  cat $data/reply
  return 1
}
add() {
  change -X PUT --data 127.0.0.1:900$1 127.0.0.1:800$2/members/$1 &&
    cp $data/reply $data/n$1.join &&
    start $1 --join-ticket $(cat $data/n$1.join) &&
    await_vote $1
}
add 4 1 && add 5 1 && curl --silent 127.0.0.1:8005/members
"""

GROW_TO_EIGHT = r"""
remove() { change -X DELETE 127.0.0.1:800$2/members/$1 && stop n$1; }
add 6 5 && add 7 5 && add 8 5
"""

REMOVE_FIRST_FIVE = r"""
remove 1 6 && remove 2 6 && remove 3 6 && remove 4 6 && remove 5 6 &&
  curl --silent 127.0.0.1:8006/members
"""

MOVE_N8 = r"""
stop n8
start 8 --join-ticket $(sed "s/@.*/@127.0.0.1:9009/" $data/n8.join) \
  --peer 6=127.0.0.1:9006 --peer 7=127.0.0.1:9007
await_vote 8 && ticket 8 moved > /dev/null &&
  curl --silent 127.0.0.1:8008/status | grep -o '"has_majority": true'
"""

CHECK_WRITES = r"""
stop client
ticket 8 last > /dev/null
while read name number; do
  [ "$(ticket 8 $name)" = $number ] && echo unchanged || echo "$name differs"
done < $data/acknowledged | sort -u
"""

STOP = r"""
for n in 1 2 3 4 5 6 7 8; do stop n$n; done
"""

OUTPUT_BY_STEP = {
    START_FOUNDERS: "n1 votes\nn2 votes\nn3 votes\n",
    START_CLIENT: "",
    GROW_TO_FIVE: 'n4 votes\nn5 votes\n{"members": [1, 2, 3, 4, 5], "voters": [1, 2, 3, 4, 5]}\n',
    GROW_TO_EIGHT: "n6 votes\nn7 votes\nn8 votes\n",
    REMOVE_FIRST_FIVE: '{"members": [6, 7, 8], "voters": [6, 7, 8]}\n',
    MOVE_N8: 'n8 votes\n"has_majority": true\n',
    CHECK_WRITES: "unchanged\n",
}

# An added node restarts with its ticket. Then a used number and a malformed address are refused.
BEFORE_THE_END = """
stop n8
start 8 --join-ticket $(cat $data/n8.join)
await_vote 8
curl --silent -X PUT --data 127.0.0.1:9001 127.0.0.1:8006/members/1 | cut -d : -f 1
curl --silent -X PUT --data nowhere -o /dev/null -w '%{http_code}\\n' 127.0.0.1:8006/members/9
"""


def with_addresses(script, addresses):
    """Replace the script's ports with reserved ones."""
    ports = [address.split(":")[1] for address in addresses]
    cases = " ".join(f"{old}) echo {new};;" for old, new in zip(PORTS, ports, strict=True))
    script = script.replace('run "$@"', 'run "$@" --http-port 800$1 --addresses $founders')
    script = script.replace("$founders", " ".join(f"127.0.0.1:900{n}" for n in (1, 2, 3)))
    script = re.sub(r"\b[89]00\$?\d\b", r"$(port \g<0>)", script)
    return f"port() {{ case $1 in {cases} esac; }}\n{script}"


@pytest.mark.needs("curl")
@pytest.mark.parametrize("shell", ["bash", ZSH] if THOROUGH else ["bash"])
def test_service_keeps_its_writes_when_it_moves_and_each_step_is_repeated(root, tmp_path, shell):
    expected = "".join(output * 2 for output in OUTPUT_BY_STEP.values())
    script = "".join([*(step * 2 for step in OUTPUT_BY_STEP), BEFORE_THE_END, STOP * 2])
    program = shlex.join([sys.executable, "tickets.py"])
    shutil.copy(root / "examples/tickets.py", tmp_path)
    with (
        reserved_addresses(len(PORTS)) as addresses,
        subprocess.Popen(
            [
                *shell.split(),
                "-c",
                with_addresses(script, addresses).replace("python tickets.py", program),
            ],
            cwd=tmp_path,
            env=marked({"PATH": os.environ["PATH"]}),
            stdout=subprocess.PIPE,
            text=True,
            start_new_session=True,
        ) as process,
    ):
        try:
            output, _ = process.communicate(timeout=240)
        finally:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
    assert output == expected + "n8 votes\nfailed\n400\n"
    acknowledged = (tmp_path / "moving/acknowledged").read_text(encoding="utf-8")
    writing_nodes = set(re.findall(r"-(\d) ", acknowledged))
    assert writing_nodes >= set("12345")


@pytest.mark.parametrize(
    ("action", "ticket", "error"),
    [
        ("create", "c/3/n4-0000@127.0.0.1:9004", "needs no create"),
        ("run", "c/3/n5-0000@127.0.0.1:9005", "PUT /members/4"),
        ("run", "c/3/n4-0000@127.0.0.1:9004", "mistyped"),
    ],
)
def test_misused_join_ticket_is_refused_and_formats_nothing(root, tmp_path, action, ticket, error):
    command = [sys.executable, root / "examples/tickets.py", action, "4", "--join-ticket", ticket]
    command += ["--data", tmp_path / "n4"]
    done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode != 0
    assert error in done.stderr.splitlines()[-1]
    assert "Traceback" not in done.stderr
    assert not (tmp_path / "n4").exists()
