----------------------------- MODULE PaxosNodes -----------------------------
(***************************************************************************)
(* TLA+ specification of the node model, used as an oracle for the model   *)
(* checker (docs/how-to/model-check-and-fuzz.md).  For each configuration,   *)
(* TLC must find the same number of distinct states as the model checker;  *)
(* tests/integration/verification/test_tlc.py checks this.                 *)
(*                                                                         *)
(* Each node is an acceptor, a proposer and a learner, with one memory and *)
(* one disk.  The network is the set of all messages ever sent, so delay,  *)
(* loss, duplication and reordering need no actions.  A node carries out   *)
(* the effects of a step one by one, in order, and takes no input until it *)
(* is done.  A crash may interrupt the effects anywhere.                   *)
(*                                                                         *)
(* The specification omits timers, replies to clients, and the messages    *)
(* Status and Learned, because no message or record here depends on them.  *)
(***************************************************************************)
EXTENDS Integers, Sequences, FiniteSets

CONSTANTS
  NodeCount,    \* how many nodes; all are acceptors and learners
  Proposing,    \* how many of them, starting with 1, may start ballots
  Values,       \* the values that clients may propose: non-empty strings
  MaxBallots,   \* the total number of ballots that may be started
  MaxCrashes,   \* the total number of kills and power losses
  MaxFaults     \* the total number of disk faults

Node == 1..NodeCount
QuorumSize == (NodeCount \div 2) + 1

VARIABLES
  up,           \* the nodes that are running
  memory,       \* each running node's in-memory state
  pending,      \* the effects of its last step that are not yet carried out
  durable,      \* the disk state that survives a power loss
  cached,       \* the disk state that survives a kill, with unsynced writes
  refused,      \* the nodes whose storage permanently refuses to start
  onceDurable,  \* each node's pairs that were ever durable; used by Agreement
  messages,     \* all messages ever sent
  ballots, crashes, faults  \* how many of each have happened

vars == <<up, memory, pending, durable, cached, refused, onceDurable,
          messages, ballots, crashes, faults>>

-----------------------------------------------------------------------------
(* Ballots are integers, ordered by round and then by node; 0 means none. *)

BallotOf(round, node) == 100 * round + node
RoundOf(ballot) == ballot \div 100
Max(a, b) == IF a > b THEN a ELSE b

NoPair == [ballot |-> 0, value |-> ""]
NothingLearned == [ballot |-> 0, value |-> "", acceptors |-> {}]

EmptyDisk ==
  [promised |-> 0, accepted |-> NoPair, round |-> -1, learned |-> NothingLearned]

(* The memory of a node that has just started from a disk. *)
Recovered(disk) ==
  [promised |-> disk.promised, accepted |-> disk.accepted,    \* acceptor
   phase |-> "idle", ballot |-> 0, lastRound |-> disk.round,  \* proposer
   highest |-> 0, promises |-> {}, refusedBy |-> {}, wish |-> "", pushing |-> NoPair,
   learned |-> disk.learned, tallies |-> {}]                  \* learner

(* A node that is down remembers nothing. *)
Blank == Recovered(EmptyDisk)

Init ==
  /\ up = Node
  /\ memory = [n \in Node |-> Blank]
  /\ pending = [n \in Node |-> <<>>]
  /\ durable = [n \in Node |-> EmptyDisk]
  /\ cached = [n \in Node |-> EmptyDisk]
  /\ refused = {}
  /\ onceDurable = [n \in Node |-> {}]
  /\ messages = {}
  /\ ballots = 0 /\ crashes = 0 /\ faults = 0

-----------------------------------------------------------------------------
(* Effects. *)

Write(record) == [kind |-> "write", record |-> record]
AcceptorRecord(m) ==
  Write([of |-> "acceptor", promised |-> m.promised, accepted |-> m.accepted])
RoundRecord(round) == Write([of |-> "round", round |-> round])
LearnedRecord(learned) == Write([of |-> "learned", learned |-> learned])

Send(message) == [kind |-> "send", message |-> message]

(* Send a message to each node of a set, in node order. *)
SendToEach(nodes, Message(_)) ==
  LET inOrder == SelectSeq([n \in Node |-> n], LAMBDA n : n \in nodes)
  IN  [i \in 1..Len(inOrder) |-> Send(Message(inOrder[i]))]

(* Sending a message again changes nothing and is not a step: the effect    *)
(* is dropped as soon as it is first in the queue.                          *)
RECURSIVE Settled(_, _)
Settled(effects, sent) ==
  IF effects /= <<>> /\ Head(effects).kind = "send" /\ Head(effects).message \in sent
  THEN Settled(Tail(effects), sent)
  ELSE effects

(* A step of the core: the next memory, and effects to be carried out. *)
Step(n, next, effects) ==
  /\ memory' = [memory EXCEPT ![n] = next]
  /\ pending' = [pending EXCEPT ![n] = Settled(effects, messages)]

AtRest(n) == n \in up /\ pending[n] = <<>>

-----------------------------------------------------------------------------
(* Phase 1(a).  A ballot is started for a client's value, or the current    *)
(* ballot is abandoned and the next one is started.                         *)

StartBallot(n) ==
  LET m == memory[n]
      round == Max(m.lastRound, RoundOf(m.highest)) + 1
      ballot == BallotOf(round, n)
      Prepare(to) == [type |-> "prepare", from |-> n, to |-> to, ballot |-> ballot]
      Begin(wish) ==
        Step(n,
             [m EXCEPT !.phase = "preparing", !.ballot = ballot, !.lastRound = round,
                       !.promises = {}, !.refusedBy = {}, !.pushing = NoPair,
                       !.wish = wish],
             <<RoundRecord(round)>> \o SendToEach(Node, Prepare))
  IN  /\ AtRest(n)
      /\ n <= Proposing
      /\ ballots < MaxBallots
      /\ m.learned = NothingLearned
      /\ IF m.phase = "idle" THEN \E v \in Values : Begin(v) ELSE Begin(m.wish)
      /\ ballots' = ballots + 1
      /\ UNCHANGED <<up, durable, cached, refused, onceDurable, messages, crashes, faults>>

-----------------------------------------------------------------------------
(* Messages.  Each operator is a handler of the protocol core: it gives     *)
(* the next memory of node n and the resulting effects.                     *)

Nack(n, request) ==
  Send([type |-> "nack", from |-> n, to |-> request.from, ballot |-> request.ballot,
        promised |-> memory[n].promised])

(* Phase 1(b).  An equal ballot is answered again; nothing is written then. *)
OnPrepare(n, request) ==
  LET m == memory[n]
      after == [m EXCEPT !.promised = request.ballot]
      promise == Send([type |-> "promise", from |-> n, to |-> request.from,
                       ballot |-> request.ballot, accepted |-> m.accepted])
  IN  IF request.ballot < m.promised THEN Step(n, m, <<Nack(n, request)>>)
      ELSE IF request.ballot = m.promised THEN Step(n, m, <<promise>>)
      ELSE Step(n, after, <<AcceptorRecord(after), promise>>)

(* Phase 2(b). *)
OnAccept(n, request) ==
  LET m == memory[n]
      pair == [ballot |-> request.ballot, value |-> request.value]
      after == [m EXCEPT !.promised = request.ballot, !.accepted = pair]
      accepted == Send([type |-> "accepted", from |-> n, to |-> request.from,
                        ballot |-> request.ballot, value |-> request.value])
  IN  IF request.ballot < m.promised THEN Step(n, m, <<Nack(n, request)>>)
      ELSE IF after = m THEN Step(n, m, <<accepted>>)
      ELSE Step(n, after, <<AcceptorRecord(after), accepted>>)

(* Phase 2(a), with the promise that completes a quorum. *)
OnPromise(n, reply) ==
  LET m == memory[n]
      promises == {p \in m.promises : p.node /= reply.from}
                  \cup {[node |-> reply.from, accepted |-> reply.accepted]}
      reported == {p.accepted : p \in promises} \ {NoPair}
      value == IF reported = {} THEN m.wish
               ELSE (CHOOSE pair \in reported :
                       \A other \in reported : other.ballot <= pair.ballot).value
      Accept(to) == [type |-> "accept", from |-> n, to |-> to, ballot |-> m.ballot,
                     value |-> value]
      counted == [m EXCEPT !.promises = promises]
  IN  /\ reply.ballot = m.ballot
      /\ m.phase = "preparing"
      /\ IF Cardinality(promises) < QuorumSize
         THEN Step(n, counted, <<>>)
         ELSE Step(n,
                   [counted EXCEPT !.phase = "accepting",
                                   !.pushing = [ballot |-> m.ballot, value |-> value]],
                   SendToEach(Node, Accept))

(* A Nack.  The ballot is abandoned once a quorum has become impossible. *)
OnNack(n, reply) ==
  LET m == memory[n]
      refusals == m.refusedBy \cup {reply.from}
      after == [m EXCEPT !.highest = Max(m.highest, reply.promised), !.refusedBy = refusals]
  IN  /\ reply.ballot = m.ballot
      /\ m.phase \in {"preparing", "accepting"}
      \* A duplicate Nack has no effect.
      /\ after /= m
      /\ IF NodeCount - Cardinality(refusals) >= QuorumSize
         THEN Step(n, after, <<>>)
         ELSE Step(n, [after EXCEPT !.phase = "backing_off"], <<>>)

Learning(m, learned) ==
  [m EXCEPT !.learned = learned, !.tallies = {}, !.phase = "done", !.wish = ""]

(* A learner counts Accepted per pair, and sends Learn once it has a quorum. *)
OnAccepted(n, reply) ==
  LET m == memory[n]
      tallies == m.tallies
                 \cup {[node |-> reply.from, ballot |-> reply.ballot, value |-> reply.value]}
      acceptors == {t.node : t \in {t \in tallies :
                      t.ballot = reply.ballot /\ t.value = reply.value}}
      learned == [ballot |-> reply.ballot, value |-> reply.value, acceptors |-> acceptors]
      Learn(to) == [type |-> "learn", from |-> n, to |-> to, learned |-> learned]
  IN  /\ m.learned = NothingLearned
      /\ IF Cardinality(acceptors) < QuorumSize
         THEN Step(n, [m EXCEPT !.tallies = tallies], <<>>)
         ELSE Step(n, Learning(m, learned),
                   <<LearnedRecord(learned)>> \o SendToEach(Node \ {n}, Learn))

OnLearn(n, news) ==
  /\ memory[n].learned = NothingLearned
  /\ Step(n, Learning(memory[n], news.learned), <<LearnedRecord(news.learned)>>)

Deliver(n) ==
  /\ AtRest(n)
  /\ \E message \in messages :
       /\ message.to = n
       /\ CASE message.type = "prepare"  -> OnPrepare(n, message)
            [] message.type = "promise"  -> OnPromise(n, message)
            [] message.type = "accept"   -> OnAccept(n, message)
            [] message.type = "accepted" -> OnAccepted(n, message)
            [] message.type = "nack"     -> OnNack(n, message)
            [] message.type = "learn"    -> OnLearn(n, message)
  /\ UNCHANGED <<up, durable, cached, refused, onceDurable, messages, ballots, crashes, faults>>

-----------------------------------------------------------------------------
(* The next effect. *)

Written(disk, record) ==
  CASE record.of = "acceptor" ->
         [disk EXCEPT !.promised = record.promised, !.accepted = record.accepted]
    [] record.of = "round" -> [disk EXCEPT !.round = record.round]
    [] record.of = "learned" -> [disk EXCEPT !.learned = record.learned]

MadeDurable(n, disk) ==
  /\ durable' = [durable EXCEPT ![n] = disk]
  /\ onceDurable' = [onceDurable EXCEPT ![n] = @ \cup ({disk.accepted} \ {NoPair})]

(* A crash between a write and its sync needs no separate state: a kill     *)
(* there equals one after the sync, and a power loss one before the write.  *)
(* A learned value is written without a sync; the next sync flushes it.     *)
WriteNext(n, record) ==
  /\ cached' = [cached EXCEPT ![n] = Written(@, record)]
  /\ IF record.of = "learned"
     THEN UNCHANGED <<durable, onceDurable>>
     ELSE MadeDurable(n, Written([durable[n] EXCEPT !.learned = cached[n].learned], record))
  /\ UNCHANGED messages

SendNext(message) ==
  /\ messages' = messages \cup {message}
  /\ UNCHANGED <<cached, durable, onceDurable>>

Effect(n) ==
  /\ n \in up
  /\ pending[n] /= <<>>
  /\ LET next == Head(pending[n])
     IN IF next.kind = "write" THEN WriteNext(n, next.record) ELSE SendNext(next.message)
  /\ pending' = [pending EXCEPT ![n] = Settled(Tail(@), messages')]
  /\ UNCHANGED <<up, memory, refused, ballots, crashes, faults>>

-----------------------------------------------------------------------------
(* Crashes, starts and disk faults. *)

Down(n) ==
  /\ up' = up \ {n}
  /\ memory' = [memory EXCEPT ![n] = Blank]
  /\ pending' = [pending EXCEPT ![n] = <<>>]

(* Memory is lost; the page cache outlives the process. *)
Kill(n) ==
  /\ n \in up
  /\ crashes < MaxCrashes
  /\ Down(n)
  /\ crashes' = crashes + 1
  /\ UNCHANGED <<durable, cached, refused, onceDurable, messages, ballots, faults>>

(* Memory is lost, and so is what was not synced. *)
LosePower(n) ==
  /\ n \in up
  /\ crashes < MaxCrashes
  /\ Down(n)
  /\ cached' = [cached EXCEPT ![n] = durable[n]]
  /\ crashes' = crashes + 1
  /\ UNCHANGED <<durable, refused, onceDurable, messages, ballots, faults>>

(* What a node reads is durable before it serves. *)
Start(n) ==
  /\ n \notin up \cup refused
  /\ up' = up \cup {n}
  /\ memory' = [memory EXCEPT ![n] = Recovered(cached[n])]
  /\ MadeDurable(n, cached[n])
  /\ UNCHANGED <<pending, cached, refused, messages, ballots, crashes, faults>>

WritesNext(n) == n \in up /\ pending[n] /= <<>> /\ Head(pending[n]).kind = "write"

(* A sync fails and the process exits; a sync is never retried. *)
FailSync(n) ==
  /\ WritesNext(n)
  /\ Head(pending[n]).record.of /= "learned"
  /\ faults < MaxFaults
  /\ Down(n)
  /\ cached' = [cached EXCEPT ![n] = Written(@, Head(pending[n]).record)]
  /\ faults' = faults + 1
  /\ UNCHANGED <<durable, refused, onceDurable, messages, ballots, crashes>>

(* Power is lost in the middle of a write: the torn record is cut off. *)
TearWrite(n) ==
  /\ WritesNext(n)
  /\ faults < MaxFaults /\ crashes < MaxCrashes
  /\ Down(n)
  /\ cached' = [cached EXCEPT ![n] = durable[n]]
  /\ crashes' = crashes + 1 /\ faults' = faults + 1
  /\ UNCHANGED <<durable, refused, onceDurable, messages, ballots>>

(* The last record is corrupt or the disk is lost: the node never restarts. *)
LoseDisk(n) ==
  /\ n \notin up \cup refused
  /\ faults < MaxFaults
  /\ refused' = refused \cup {n}
  /\ faults' = faults + 1
  /\ UNCHANGED <<up, memory, pending, durable, cached, onceDurable, messages, ballots, crashes>>

-----------------------------------------------------------------------------
Next ==
  \E n \in Node :
    \/ StartBallot(n) \/ Deliver(n) \/ Effect(n)
    \/ Kill(n) \/ LosePower(n) \/ Start(n)
    \/ FailSync(n) \/ TearWrite(n) \/ LoseDisk(n)

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
(* Chosen: a quorum of distinct acceptors has made one pair durable. *)
Chosen ==
  {pair.value : pair \in {p \in UNION {onceDurable[n] : n \in Node} :
     Cardinality({n \in Node : p \in onceDurable[n]}) >= QuorumSize}}

Learned == {memory[n].learned.value : n \in Node} \ {""}

Agreement == Cardinality(Chosen) <= 1 /\ Learned \subseteq Chosen
=============================================================================
