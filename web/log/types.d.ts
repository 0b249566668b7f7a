/** The types that the web UI's modules share. The browser never loads this file. */

/** A logged value: its text or, for a long value, its length and digest. */
export type Value = string | { bytes: number; sha256: string };

export interface Proposal {
  ballot: string;
  value: Value;
}

/** One log event. The header fields are validated on reading; the others depend on the event type. */
export interface Line {
  v: number;
  node: string;
  incarnation: number;
  seq: number;
  at_ns: number;
  event: string;
  [field: string]: any;
}

export type Level = "story" | "detail" | "quiet";

export interface Sentence {
  when?: Record<string, string | number | boolean | null>;
  level?: Level;
  text: string;
}

export interface EventEntry {
  means: string;
  by: string;
  level: Level;
  bundle?: string;
  fields: Record<string, string>;
  say: Sentence[];
}

/** The caption for a kind of key moment, used if `when` matches. */
export interface CaptionTemplate {
  when?: Record<string, string | boolean>;
  text: string;
  label: string;
  why?: string;
  /** Follows the text of a scenario's step, which replaces `text`. */
  after_step?: string;
}

export interface Catalogue {
  version: number;
  header: Record<string, string>;
  events: Record<string, EventEntry>;
  plain: { fields: Record<string, { logged: string; shown: string }[]> };
  key_moments: { numbers: string[]; kinds: Record<string, CaptionTemplate[]> };
}

/* --- what the reducer folds to ------------------------------------------------ */

export interface Memory {
  promised: string;
  accepted: Proposal | null;
}

export interface AcceptorView {
  /** The in-memory state, or null after the process has exited. */
  memory: Memory | null;
  disk: Memory;
}

export interface ProposerView {
  phase: string;
  ballot: string;
  attempt: number;
  wanted: Value | null;
}

export interface Tally {
  value: Value;
  acceptors: string[];
}

export interface BallotView {
  proposer: string;
  /** The value in this ballot's Accept requests, or null before the first is sent. */
  value: Value | null;
  /** The acceptor that reported the adopted value, and the client's value that it replaced. */
  reported_by: string | null;
  wanted: Value | null;
  /** The acceptors that have sent a Promise, and those whose Promise the proposer has received. */
  promised: string[];
  promises_heard: string[];
  /** For each value, the acceptors that have written it to disk or replied Accepted. */
  accepted: Tally[];
  accepts_heard: string[];
  refused_by: string[];
}

export interface Learned {
  ballot: string;
  value: Value;
  acceptors: string[];
}

export interface Chosen extends Learned {
  /** The ID of the event that completed the quorum. */
  line: string;
}

export interface InstanceView {
  acceptors: Record<string, AcceptorView>;
  proposers: Record<string, ProposerView>;
  ballots: Record<string, BallotView>;
  /** The value that each node has learned. A node is removed while it is down. */
  learned: Record<string, Learned>;
  /** When each node first learned a value. */
  learned_at: { node: string; value: Value; line: string }[];
  /** More than one entry means that agreement is violated. */
  chosen: Chosen[];
  /** For each node, the ID of the last message that it received, which its next replies answer. */
  answering: Record<string, string>;
}

export interface NodeView {
  status: "unseen" | "up" | "paused" | "down";
  incarnation: number;
  /** How the process ended: kill, stop, power_loss, failpoint or exit. */
  ended_by: string | null;
  gate: any[];
  /** On real nodes, a crash or pause that is starting or ending: a key of `words.changes`. */
  change?: string;
}

export interface Message {
  /** The message's ID, which is the ID of the event that sent it. */
  line: string;
  kind: string;
  source: string;
  to: string;
  instance: number | null;
  ballot: string | null;
  value: Value | null;
  /** The accepted proposal that a Promise reports. */
  accepted: Proposal | null;
  /** The promised ballot that a Nack reports. */
  promised: string | null;
  in_reply_to: string | null;
  held_at: string | null;
}

export interface Fault {
  fault: string;
  targets: string[];
  mechanism: string;
  detail: any;
  line: string;
}

export interface TurningPoint {
  line: string;
  kind: string;
  instance: number | null;
}

export interface State {
  line_count: number;
  last: string | null;
  run: { run: string; scenario: string; title: string; world: string } | null;
  members: string[];
  /** The quorum sizes of phase 1 and phase 2, unless the run uses majorities. */
  quorums?: number[];
  /** The voters of a Multi-Paxos slot, unless all members vote. */
  voters?: string[];
  nodes: Record<string, NodeView>;
  instances: Record<string, InstanceView>;
  messages: Message[];
  /** The requests whose call has failed. Any later reply to them is lost. */
  failed_calls: string[];
  lost_count: number;
  faults: Fault[];
  /** The cut links, by direction: "n1>n4" means that no message from n1 reaches n4. */
  cuts: string[];
  /** On real nodes, the network faults that are starting or ending, and their links. See shown_faults.js. */
  changing?: { cutting: string[]; healing: string[]; faults: (Fault & { phase: string })[] };
  turning_points: TurningPoint[];
}
