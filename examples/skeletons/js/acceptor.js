// Skeleton of a Paxos acceptor. So far it grants every request and remembers nothing.
// Complete the places marked FILL in order, and test after each one. README.md has the command.
'use strict';

const fs = require('node:fs');
const path = require('node:path');
const grpc = require('@grpc/grpc-js');
const loader = require('@grpc/proto-loader');

// `longs` makes rounds numbers. `bytes` makes values base64 strings, which JSON can store.
const options = { keepCase: true, longs: Number, bytes: String, defaults: true };
const proto = loader.loadSync(path.join(__dirname, 'paxos.proto'), options);
const { Paxos } = grpc.loadPackageDefinition(proto).paxos.v1;

const folder = process.env.PAXOS_STATE_DIR; // Empty at first; it survives a restart.
const states = new Map(); // The state of each instance.

// Compare ballots by round, then by node ID.
const isBelow = (a, b) => a.round < b.round || (a.round === b.round && a.node_id < b.node_id);

// Return the last saved state of an instance.
function load(instance) {
  // FILL 4: after a restart, `states` is empty. Return what is in this instance's file, if it
  // exists.
  return states.get(instance) ?? { promised: { round: 0, node_id: 0 }, accepted: null };
}

// Save the state. The reply is sent only after this returns.
function save(instance, state) {
  // FILL 3: write JSON.stringify(state) to this instance's own file in `folder`. The power may
  // fail at any line: write a temporary file, fs.fsyncSync it, rename it, and fs.fsyncSync the
  // folder. Do not catch errors: no reply may follow a failed write.
  states.set(instance, state);
}

// Promise to reject every lower ballot, and report what was accepted.
function prepare({ request: { instance, ballot } }, reply) {
  const state = load(instance);
  // FILL 2: if the ballot is below state.promised, reject it:
  // return reply(null, { nack: { ballot, promised: state.promised } });
  // Otherwise set state.promised to this ballot.
  save(instance, state);
  return reply(null, { promise: { ballot, accepted: state.accepted } });
}

// Accept a value, unless that breaks a promise.
function accept({ request: { instance, ballot, value } }, reply) {
  const state = load(instance);
  // FILL 1: if its ballot is below the promised one, reject it as in Prepare.
  // Otherwise set state.promised to its ballot, and state.accepted to { ballot, value }.
  save(instance, state);
  return reply(null, { accepted: { ballot, value } });
}

const server = new grpc.Server();
server.addService(Paxos.service, { Prepare: prepare, Accept: accept });
server.bindAsync(process.env.PAXOS_LISTEN, grpc.ServerCredentials.createInsecure(), (error) => {
  if (error) throw error;
});
