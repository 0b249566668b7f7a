// The frame of a Paxos acceptor. As it stands it says yes to all, and remembers nothing.
// Fill in the places marked FILL, and try it after each: README.md says how.

import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import paxos.v1.PaxosGrpc;
import paxos.v1.PaxosOuterClass.*;

public class Acceptor extends PaxosGrpc.PaxosImplBase {
  // Empty at first; it outlives a kill.
  private final Path folder = Path.of(System.getenv("PAXOS_STATE_DIR"));
  // By instance. An InstanceStatus has what an acceptor must remember: promised and accepted.
  private final Map<Long, InstanceStatus> states = new HashMap<>();

  /** Ballots are ordered by round, then by node. */
  private static boolean isBelow(Ballot one, Ballot other) {
    int order = Long.compareUnsigned(one.getRound(), other.getRound());
    return order < 0 || (order == 0 && one.getNodeId() < other.getNodeId());
  }

  /** What was last saved of an instance. */
  private InstanceStatus load(long instance) {
    // FILL 4: after a kill `states` is empty. Read what `save` wrote, if it wrote anything:
    // InstanceStatus.parseFrom(data)
    return states.getOrDefault(instance, InstanceStatus.getDefaultInstance());
  }

  /** Remember; the reply leaves after this. */
  private void save(long instance, InstanceStatus state) {
    // FILL 3: write state.toByteArray() to a file in `folder`. The power may fail at any line:
    // write beside it, FileChannel.force that, move it (ATOMIC_MOVE), force the folder.
    states.put(instance, state);
  }

  /** Promise to refuse every lower ballot, and report what was accepted. */
  private synchronized PrepareReply onPrepare(PrepareRequest request) {
    var state = load(request.getInstance()).toBuilder();
    // FILL 2: if request.getBallot() is below state.getPromised(), refuse: the reply has
    // setNack(Nack.newBuilder().setBallot(request.getBallot()).setPromised(state.getPromised()))
    // If not, it is the new promise.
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
    // FILL 1: if its ballot is below the promised one, refuse as shown above,
    // with an AcceptReply. If not, its ballot is promised, and
    // state.setAccepted takes a Proposal of its ballot and value.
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
