//! Skeleton of a Paxos acceptor. So far it grants every request and remembers nothing.
//! Complete the places marked FILL in order, and test after each one. README.md has the command.

use std::{collections::HashMap, env, path::PathBuf, sync::Mutex};
use tonic::{transport::Server, Request, Response, Status};

mod pb {
    tonic::include_proto!("paxos.v1");
}

/// Compare ballots by round, then by node ID; `None` is the lowest.
fn is_below(one: Option<pb::Ballot>, other: Option<pb::Ballot>) -> bool {
    one.map(|it| (it.round, it.node_id)) < other.map(|it| (it.round, it.node_id))
}

struct Memory {
    /// Empty at first; it survives a restart.
    folder: PathBuf,
    /// The state of each instance. An InstanceStatus has the fields promised and accepted.
    states: HashMap<u64, pb::InstanceStatus>,
}

impl Memory {
    /// Return the last saved state of an instance.
    fn load(&self, instance: u64) -> pb::InstanceStatus {
        // FILL 4: after a restart, `states` is empty. Return what is in this instance's file, if
        // it exists, and exit on any other error. Use `decode` of prost::Message.
        self.states.get(&instance).cloned().unwrap_or_default()
    }

    /// Save the state. The reply is sent only after this returns.
    fn save(&mut self, instance: u64, state: &pb::InstanceStatus) {
        // FILL 3: write state.encode_to_vec() to this instance's own file in `folder`. The power
        // may fail at any line: write a temporary file, sync_all it, rename it, and sync_all the
        // folder. On an error, std::process::exit(1).
        self.states.insert(instance, state.clone());
    }
}

struct Acceptor(Mutex<Memory>);

type Answer<Reply> = Result<Response<Reply>, Status>;

#[tonic::async_trait]
impl pb::paxos_server::Paxos for Acceptor {
    /// Promise to reject every lower ballot, and report what was accepted.
    async fn prepare(&self, request: Request<pb::PrepareRequest>) -> Answer<pb::PrepareReply> {
        let request = request.into_inner();
        let mut memory = self.0.lock().unwrap();
        let mut state = memory.load(request.instance);
        // FILL 2: if request.ballot is below state.promised, reject it: the reply is a
        // Reply::Nack(pb::Nack { ballot: request.ballot, promised: state.promised })
        // Otherwise set state.promised to this ballot.
        memory.save(request.instance, &state);
        let reply = Some(pb::prepare_reply::Reply::Promise(pb::Promise {
            ballot: request.ballot,
            accepted: state.accepted,
        }));
        Ok(Response::new(pb::PrepareReply { reply, line: None }))
    }

    /// Accept a value, unless that breaks a promise.
    async fn accept(&self, request: Request<pb::AcceptRequest>) -> Answer<pb::AcceptReply> {
        let request = request.into_inner();
        let mut memory = self.0.lock().unwrap();
        let mut state = memory.load(request.instance);
        // FILL 1: if its ballot is below the promised one, reject it as in Prepare,
        // with an AcceptReply. Otherwise set state.promised to its ballot, and
        // state.accepted to a pb::Proposal of its ballot and value.
        memory.save(request.instance, &state);
        let reply = Some(pb::accept_reply::Reply::Accepted(pb::Accepted {
            ballot: request.ballot,
            value: request.value,
        }));
        Ok(Response::new(pb::AcceptReply { reply, line: None }))
    }
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let acceptor = Acceptor(Mutex::new(Memory {
        folder: env::var("PAXOS_STATE_DIR")?.into(),
        states: HashMap::new(),
    }));
    Server::builder()
        .add_service(pb::paxos_server::PaxosServer::new(acceptor))
        .serve(env::var("PAXOS_LISTEN")?.parse()?)
        .await?;
    Ok(())
}
