// A store for Maelstrom's lin-kv workload, without dependencies, consensus or a disk.
//
//     paxos-lab try --kv --no-restarts -- node examples/lin_kv_node.js
//     paxos-lab try --kv --no-restarts -- node examples/lin_kv_node.js --local-reads
//
// The first node is always the primary, and answers every request. That is linearizable, but a
// node that cannot reach the primary answers nothing. With --local-reads, each node answers reads
// from its own copy, which may be out of date.

const readline = require("node:readline");

const LOCAL_READS = process.argv.includes("--local-reads");
const NOT_SUPPORTED = 10;
const NO_KEY = 20;
const MISMATCH = 22;

const store = new Map(); // Its keys are JSON text.
let me, primary, backups;

function send(dest, body) {
  console.log(JSON.stringify({ src: me, dest, body }));
}

function execute(request) {
  const { type, from, to, value } = request;
  const key = JSON.stringify(request.key);
  if (!["read", "write", "cas"].includes(type)) return { type: "error", code: NOT_SUPPORTED };
  if (type !== "write" && !store.has(key)) return { type: "error", code: NO_KEY };
  if (type === "read") return { type: "read_ok", value: store.get(key) };
  if (type === "cas" && JSON.stringify(store.get(key)) !== JSON.stringify(from)) {
    return { type: "error", code: MISMATCH };
  }
  store.set(key, type === "cas" ? to : value);
  for (const backup of backups) send(backup, { type: "copy", key, value: store.get(key) });
  return { type: `${type}_ok` };
}

function answer(client, request, body) {
  send(client, { ...body, in_reply_to: request.msg_id });
}

readline.createInterface({ input: process.stdin }).on("line", (line) => {
  const { src, body } = JSON.parse(line);
  if (body.type === "init") {
    me = body.node_id;
    [primary, ...backups] = body.node_ids;
    answer(src, body, { type: "init_ok" });
  } else if (body.type === "copy") {
    store.set(body.key, body.value);
  } else if (body.type === "forward") {
    send(src, { ...body, type: "result", result: execute(body.request) });
  } else if (body.type === "result") {
    answer(body.client, body.request, body.result);
  } else if (me === primary || (LOCAL_READS && body.type === "read")) {
    answer(src, body, execute(body));
  } else {
    send(primary, { type: "forward", client: src, request: body });
  }
});
