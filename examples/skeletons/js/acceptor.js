// The frame of a Paxos acceptor. As it stands it says yes to all, and remembers nothing.
// Fill in the places marked FILL, and try it after each: README.md says how.
'use strict';

const fs = require('node:fs');
const path = require('node:path');
const grpc = require('@grpc/grpc-js');
const loader = require('@grpc/proto-loader');

// Without `longs` rounds are objects. With `bytes` a value is base64 text, which JSON can hold.
const options = { keepCase: true, longs: Number, bytes: String, defaults: true };
const proto = loader.loadSync(path.join(__dirname, 'paxos.proto'), options);
const { Paxos } = grpc.loadPackageDefinition(proto).paxos.v1;

const folder = process.env.PAXOS_STATE_DIR; // Empty at first; it outlives a kill.
const states = new Map(); // By instance.

// Ballots are ordered by round, then by node.
const isBelow = (a, b) => a.round < b.round || (a.round === b.round && a.node_id < b.node_id);

// What was last saved of an instance.
function load(instance) {
  // FILL 4: after a kill `states` is empty. Read what `save` wrote, if it wrote anything.
  return states.get(instance) ?? { promised: { round: 0, node_id: 0 }, accepted: null };
}

// Remember; the reply leaves after this.
function save(instance, state) {
  // FILL 3: write JSON.stringify(state) to a file in `folder`. The power may fail at any
  // line: write beside it, fs.fsyncSync that, rename it, fs.fsyncSync the folder.
  states.set(instance, state);
}

// Promise to refuse every lower ballot, and report what was accepted.
function prepare({ request: { instance, ballot } }, reply) {
  const state = load(instance);
  // FILL 2: if the ballot is below state.promised, refuse:
  // return reply(null, { nack: { ballot, promised: state.promised } });
  // If not, it is the new promise.
  save(instance, state);
  return reply(null, { promise: { ballot, accepted: state.accepted } });
}

// Accept a value, unless that breaks a promise.
function accept({ request: { instance, ballot, value } }, reply) {
  const state = load(instance);
  // FILL 1: if its ballot is below the promised one, refuse as shown above.
  // If not, its ballot is promised, and state.accepted becomes
  // { ballot, value }.
  save(instance, state);
  return reply(null, { accepted: { ballot, value } });
}

const server = new grpc.Server();
server.addService(Paxos.service, { Prepare: prepare, Accept: accept });
server.bindAsync(process.env.PAXOS_LISTEN, grpc.ServerCredentials.createInsecure(), (error) => {
  if (error) throw error;
});
