// Skeleton of a Paxos acceptor. So far it grants every request and remembers nothing.
// Complete the places marked FILL in order, and test after each one. README.md has the command.

import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import paxos.v1.PaxosGrpc;
import paxos.v1.PaxosOuterClass.*;

public class Acceptor extends PaxosGrpc.PaxosImplBase {
  // Empty at first; it survives a restart.
  private final Path folder = Path.of(System.getenv("PAXOS_STATE_DIR"));
  // The state of each instance. An InstanceStatus has the fields promised and accepted.
  private final Map<Long, InstanceStatus> states = new HashMap<>();

  /** Compare ballots by round, then by node ID. */
  private static boolean isBelow(Ballot one, Ballot other) {
    int order = Long.compareUnsigned(one.getRound(), other.getRound());
    return order < 0 || (order == 0 && one.getNodeId() < other.getNodeId());
  }

  /** Return the last saved state of an instance. */
  private InstanceStatus load(long instance) {
    // FILL 4: after a restart, `states` is empty. Return what is in this instance's file, if it
    // exists, and exit on any other error. Use InstanceStatus.parseFrom.
    return states.getOrDefault(instance, InstanceStatus.getDefaultInstance());
  }

  /** Save the state. The reply is sent only after this returns. */
  private void save(long instance, InstanceStatus state) {
    // FILL 3: write state.toByteArray() to this instance's own file in `folder`. The power may
    // fail at any line: write a temporary file, FileChannel.force it, ATOMIC_MOVE it, and force
    // the folder. On an error, System.exit(1).
    states.put(instance, state);
  }

  /** Promise to reject every lower ballot, and report what was accepted. */
  private synchronized PrepareReply onPrepare(PrepareRequest request) {
    var state = load(request.getInstance()).toBuilder();
    // FILL 2: if request.getBallot() is below state.getPromised(), reject it: the reply has
    // setNack(Nack.newBuilder().setBallot(request.getBallot()).setPromised(state.getPromised()))
    // Otherwise call state.setPromised with this ballot.
    save(request.getInstance(), state.build());
    var promise = Promise.newBuilder().setBallot(request.getBallot());
    if (state.hasAccepted()) {
      promise.setAccepted(state.getAccepted());
    }
    return PrepareReply.newBuilder().setPromise(promise).build();
  }

  /** Accept a value, unless that breaks a promise. */
  private synchronized AcceptReply onAccept(AcceptRequest request) {
    var state = load(request.getInstance()).toBuilder();
    // FILL 1: if its ballot is below the promised one, reject it as in Prepare,
    // with an AcceptReply. Otherwise call state.setPromised with its ballot, and
    // state.setAccepted with a Proposal of its ballot and value.
    save(request.getInstance(), state.build());
    var accepted = Accepted.newBuilder().setBallot(request.getBallot());
    return AcceptReply.newBuilder().setAccepted(accepted.setValue(request.getValue())).build();
  }

  @Override
  public void prepare(PrepareRequest request, StreamObserver<PrepareReply> reply) {
    reply.onNext(onPrepare(request));
    reply.onCompleted();
  }

  @Override
  public void accept(AcceptRequest request, StreamObserver<AcceptReply> reply) {
    reply.onNext(onAccept(request));
    reply.onCompleted();
  }

  public static void main(String[] arguments) throws Exception {
    String[] listen = System.getenv("PAXOS_LISTEN").split(":");
    var address = new InetSocketAddress(listen[0], Integer.parseInt(listen[1]));
    var server = NettyServerBuilder.forAddress(address).addService(new Acceptor()).build();
    server.start().awaitTermination();
  }
}
