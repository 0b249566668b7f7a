// Skeleton of a Paxos acceptor. So far it grants every request and remembers nothing.
// Complete the places marked FILL in order, and test after each one. README.md has the command.
package main

//go:generate protoc --go_out=. --go_opt=module=acceptor,Mpaxos.proto=acceptor/pb --go-grpc_out=. --go-grpc_opt=module=acceptor,Mpaxos.proto=acceptor/pb paxos.proto

import (
	"context"
	"log"
	"net"
	"os"
	"sync"

	"google.golang.org/grpc"

	"acceptor/pb"
)

// Empty at first; it survives a restart.
var folder = os.Getenv("PAXOS_STATE_DIR")

type acceptor struct {
	pb.UnimplementedPaxosServer
	lock sync.Mutex
	// The state of each instance. An InstanceStatus has the fields Promised and Accepted.
	states map[uint64]*pb.InstanceStatus
}

// Compare ballots by round, then by node ID; nil is the lowest.
func isBelow(one, other *pb.Ballot) bool {
	if one.GetRound() != other.GetRound() {
		return one.GetRound() < other.GetRound()
	}
	return one.GetNodeId() < other.GetNodeId()
}

// Return the last saved state of an instance.
func (a *acceptor) load(instance uint64) *pb.InstanceStatus {
	// FILL 4: after a restart, a.states is empty. Return what is in this instance's file, if it
	// exists, and log.Fatal on any other error. Use Unmarshal of google.golang.org/protobuf/proto.
	if state, found := a.states[instance]; found {
		return state
	}
	return &pb.InstanceStatus{}
}

// Save the state. The reply is sent only after this returns.
func (a *acceptor) save(instance uint64, state *pb.InstanceStatus) {
	// FILL 3: write proto.Marshal(state) to this instance's own file in folder. The power may
	// fail at any line: write a temporary file, Sync it, rename it, and Sync the folder.
	// On an error, log.Fatal.
	a.states[instance] = state
}

// Prepare promises to reject every lower ballot, and reports what was accepted.
func (a *acceptor) Prepare(_ context.Context, request *pb.PrepareRequest) (*pb.PrepareReply, error) {
	a.lock.Lock()
	defer a.lock.Unlock()
	state := a.load(request.Instance)
	// FILL 2: if request.Ballot is below state.Promised, reject it: the Reply is
	// &pb.PrepareReply_Nack{Nack: &pb.Nack{Ballot: request.Ballot, Promised: state.Promised}}
	// Otherwise set state.Promised to this ballot.
	a.save(request.Instance, state)
	promise := &pb.Promise{Ballot: request.Ballot, Accepted: state.Accepted}
	return &pb.PrepareReply{Reply: &pb.PrepareReply_Promise{Promise: promise}}, nil
}

// Accept accepts a value, unless that breaks a promise.
func (a *acceptor) Accept(_ context.Context, request *pb.AcceptRequest) (*pb.AcceptReply, error) {
	a.lock.Lock()
	defer a.lock.Unlock()
	state := a.load(request.Instance)
	// FILL 1: if its ballot is below the promised one, reject it as in Prepare,
	// with a pb.AcceptReply_Nack. Otherwise set state.Promised to its ballot, and
	// state.Accepted to &pb.Proposal{Ballot: request.Ballot, Value: request.Value}.
	a.save(request.Instance, state)
	accepted := &pb.Accepted{Ballot: request.Ballot, Value: request.Value}
	return &pb.AcceptReply{Reply: &pb.AcceptReply_Accepted{Accepted: accepted}}, nil
}

func main() {
	listener, err := net.Listen("tcp", os.Getenv("PAXOS_LISTEN"))
	if err != nil {
		log.Fatal(err)
	}
	server := grpc.NewServer()
	pb.RegisterPaxosServer(server, &acceptor{states: map[uint64]*pb.InstanceStatus{}})
	log.Fatal(server.Serve(listener))
}
