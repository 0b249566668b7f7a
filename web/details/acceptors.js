// The state of one instance: the acceptors' memory and disk, a quorum meter for each ballot, and when
// the value was chosen and learned.

/** @import {App} from "../state/app.js" */
/** @import {BallotView, InstanceView, Memory, Proposal, State, Value} from "../log/types.d.ts" */
/** @import {Timeline} from "../log/timeline.js" */

import { diskCondition, isStateGone } from "../log/disk_conditions.js";
import { beganEarlier, withEarlierState } from "../log/earlier_state.js";
import { NO_BALLOT, compareBallots, equal, sameValue } from "../log/lines.js";
import { isSpare, quorum, votersOf } from "../log/quorums.js";
import { instanceOf } from "../log/reducer.js";
import { isShort, stateAt } from "../log/timeline.js";
import { wasWriting } from "../log/unsynced.js";
import { shortText, styleOf } from "../log/values.js";
import { withRecovered } from "../ring/recovered.js";
import { earlierInstance } from "../ring/shown_instance.js";
import { voter } from "../spacetime/signs.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { words } from "../words.js";
import { shortList } from "./short_list.js";
import { detailWords } from "./words.js";

/** The meters show this many of the latest ballots. */
const BALLOTS_SHOWN = 3;

/**
 * Return the instance as the ring shows it, which includes the state from before the run.
 * @param {App} app @param {State} state @param {number} instance
 */
function shownView(app, state, instance) {
  return instanceOf(withRecovered(app, state, instance), instance);
}

/** Return whether the log lacks the instance's history from before the run. @param {App} app @param {number} instance */
const isEarlier = (app, instance) =>
  earlierInstance(app) !== undefined || beganEarlier(/** @type {Timeline} */ (app.timeline), instance);

/**
 * @param {App} app @param {State} state @param {number} instance
 * @param {(name: string) => void} pick a node
 */
export function acceptors(app, state, instance, pick) {
  const view = shownView(app, state, instance);
  return html`
    <div class="scroll-x" role="region" aria-label=${words.tableLabel} tabindex="0">
      <table class="acceptors">
        <caption>
          ${words.acceptors}
        </caption>
        <thead>
          <tr>
            <th scope="col" rowspan="2">${words.node}</th>
            <th scope="colgroup" colspan="2">${words.promised}</th>
            <th scope="colgroup" colspan="2">${words.accepted}</th>
            <th scope="col" rowspan="2">${words.knows}</th>
          </tr>
          <tr>
            <th scope="col">${words.memory}</th>
            <th scope="col">${words.disk}</th>
            <th scope="col">${words.memory}</th>
            <th scope="col">${words.disk}</th>
          </tr>
        </thead>
        <tbody>
          ${state.members.map((node) => row(app, state, view, node, pick))}
        </tbody>
      </table>
    </div>
  `;
}

/** @param {App} app @param {State} state @param {InstanceView} view @param {string} node @param {(name: string) => void} pick */
function row(app, state, view, node, pick) {
  const timeline = /** @type {Timeline} */ (app.timeline);
  const acceptor = view.acceptors[node];
  const status = state.nodes[node]?.status ?? "up";
  const disk = acceptor?.disk ?? { promised: NO_BALLOT, accepted: null };
  // A crashed node has no memory, even for instances that it never saw.
  const memory = status === "down" ? null : acceptor === undefined ? disk : acceptor.memory;
  const active = timeline.nodeOf(app.cursor) === node;
  const how = state.nodes[node]?.ended_by ?? "";
  const change = state.nodes[node]?.change;
  const sign = change ? `${words.changes[change]}…` : { down: `✕ ${words.endings[how] ?? ""}`, paused: `❚❚ ${words.statuses.paused}`, up: "", unseen: "" }[status];
  const known = view.learned[node];
  const condition = diskCondition(timeline, node, app.cursor);
  const gone = isStateGone(condition) ? html`<i>${words.diskStates[condition]}</i>` : null;
  const unsure = how === "power_loss" && status === "down" && !diskRead(timeline, app.cursor, node);
  const mayHaveMore = status === "down" && gone === null && !timeline.multi && wasWriting(timeline.core, node, app.cursor) && !diskRead(timeline, app.cursor, node);
  return html`
    <tr class="${active ? "active" : ""} ${app.node === node ? "picked" : ""} ${status}" @click=${() => pick(node)}>
      <th scope="row">${node} ${sign === "" ? nothing : html`<span class="small muted">${sign}</span>`}${condition === "recovered" ? html` <span class="small muted">${words.diskTags.recovered}</span>` : nothing}${isSpare(state, node) ? html` <span class="small muted">${timeline.multi?.words.spare}</span>` : nothing}</th>
      ${cell(memory, (one) => ballotText(one.promised), memory?.promised === disk.promised)}
      <td>${gone ?? onDisk(ballotText(disk.promised), unsure && disk.promised !== NO_BALLOT)}${mayHaveMore ? html` <span class="small muted" data-unreported>${detailWords.unreported}</span>` : nothing}</td>
      ${cell(memory, (one) => pairText(timeline, one.accepted), equal(memory?.accepted, disk.accepted))}
      <td>${gone ?? onDisk(pairText(timeline, disk.accepted), unsure && disk.accepted !== null)} ${condition !== "healthy" ? nothing : ahead(timeline, unsyncedAccepted(view, node, disk))}</td>
      <td>${known === undefined ? (status === "down" ? html`<i>${words.lost}</i>` : words.none) : html`<span class="pair">${swatch(timeline, known.value)}</span>`}</td>
    </tr>
  `;
}

/** @param {Memory | null} memory @param {(one: Memory) => unknown} show @param {boolean} saved whether the disk has the same state */
function cell(memory, show, saved) {
  if (memory === null) return html`<td><i>${words.lost}</i></td>`;
  if (saved) return html`<td>${show(memory)}</td>`;
  return html`<td><span class="unsaved" title=${words.unsaved}>${show(memory)}</span></td>`;
}

/**
 * Return whether a node's disk has been read since it crashed. No event records what a power loss
 * destroyed; that shows only when the disk is inspected or the node restarts.
 * @param {Timeline} timeline @param {number} cursor @param {string} node that is down
 */
function diskRead(timeline, cursor, node) {
  for (let at = cursor; at >= 0 && timeline.nodeOf(at) !== node; at -= 1) {
    if (timeline.eventOf(at) === "disk_read" && timeline.line(at)?.of === node) return true;
  }
  return false;
}

/** @param {unknown} text of what was synced @param {boolean} unsure whether it may be gone */
function onDisk(text, unsure) {
  return unsure ? html`<span class="unsure" title=${words.maybeLost}>${text} ?<span class="visually-hidden"> ${words.maybeLost}</span></span>` : text;
}

/** @param {string} ballot */
function ballotText(ballot) {
  return ballot === NO_BALLOT ? words.none : ballot;
}

/** @param {Timeline} timeline @param {Proposal | null} pair */
function pairText(timeline, pair) {
  return pair === null ? words.none : html`<span class="pair">${swatch(timeline, pair.value)} <span class="muted">${pair.ballot}</span></span>`;
}

/**
 * Return the proposal for which an acceptor replied Accepted without having it on disk, if any. A
 * restart would lose it.
 * @param {InstanceView} view @param {string} node @param {Memory} disk @returns {Proposal | null}
 */
function unsyncedAccepted(view, node, disk) {
  const durable = disk.accepted?.ballot ?? NO_BALLOT;
  return Object.entries(view.ballots).reduce((/** @type {Proposal | null} */ found, [ballot, { accepted }]) => {
    const reply = accepted.find((tally) => tally.acceptors.includes(node));
    return reply === undefined || compareBallots(ballot, found?.ballot ?? durable) <= 0 ? found : { ballot, value: reply.value };
  }, null);
}

/** @param {Timeline} timeline @param {Proposal | null} pair */
function ahead(timeline, pair) {
  return pair === null ? nothing : html`<span class="ahead" title=${words.notOnDisk}>${words.replied} ${pairText(timeline, pair)}</span>`;
}

/**
 * Return the acceptors of a chosen value whose disk did not have it at that moment. For a long run
 * that state is not available, so the current disk is used.
 * @param {Timeline} timeline @param {State} state @param {number} instance @param {InstanceView["chosen"][number]} choice
 */
function byWord(timeline, state, instance, { ballot, acceptors: by, line }) {
  const then = isShort(timeline) ? stateAt(timeline, timeline.at(line), instance) : state;
  const { acceptors: of } = instanceOf(withEarlierState(timeline, then, instance), instance);
  return by.filter((node) => compareBallots(of[node]?.disk.accepted?.ballot ?? NO_BALLOT, ballot) < 0);
}

/**
 * A value with its colour and letter.
 * @param {Timeline} timeline @param {Value} value
 */
export function swatch(timeline, value) {
  const style = styleOf(timeline.values, value);
  return html`<span class="value" title=${style.text}
    ><span class="swatch v${style.index}" aria-hidden="true">${style.letter}</span> ${shortText(value)}</span
  >`;
}

/** @param {App} app @param {State} state @param {number} instance */
export function meters(app, state, instance) {
  const view = instanceOf(state, instance);
  const all = Object.keys(view.ballots).sort((one, other) => compareBallots(other, one));
  const items = all.map((ballot) => meter(app, state, ballot, view.ballots[ballot]));
  return html`
    <section class="meters" aria-labelledby="meters-title">
      <h3 id="meters-title">
        ${state.quorums ? words.quorumsByPhase(state.quorums, state.members.length) : words.quorums(quorum(state, 1), votersOf(state).length)}
        ${all.length === 0
          ? nothing
          : html`<span class="meter-heads" title=${words.meterHelp} aria-hidden="true"><span>${words.meterHeads.done}</span><span>${words.meterHeads.heard}</span></span>`}
      </h3>
      ${all.length === 0
        ? html`<p class="muted">${isEarlier(app, instance) ? detailWords.noBallotsInRun : words.noBallots}</p>`
        : shortList(items, BALLOTS_SHOWN, words.earlierBallots)}
    </section>
  `;
}

/** @param {App} app @param {State} state @param {string} ballot @param {BallotView} view */
function meter(app, state, ballot, view) {
  const timeline = /** @type {Timeline} */ (app.timeline);
  const best = view.accepted.reduce((/** @type {string[]} */ most, tally) => (tally.acceptors.length > most.length ? tally.acceptors : most), []);
  return html`
    <li>
      <span class="ballot-name">
        ${ballot}
        ${view.value === null
          ? nothing
          : html`<span class="visually-hidden">${words.pushesValue}</span> <span class="pushing">${swatch(timeline, view.value)}</span>`}
      </span>
      ${dots(state, words.promises, "prepare", view.promised, view.promises_heard, view.refused_by)}
      ${dots(state, words.accepts, "accepted", best, view.accepts_heard, [])}
    </li>
  `;
}

/**
 * One row of a quorum meter: each acceptor's name, then two counts. The first counts the
 * acceptors that have promised or accepted, and the second the replies that the proposer has
 * received. A quorum exists even before the proposer knows of it.
 * @param {State} state @param {string} name @param {string} kind
 * @param {string[]} done @param {string[]} heard @param {string[]} refused
 */
function dots(state, name, kind, done, heard, refused) {
  const need = quorum(state, kind === "prepare" ? 1 : 2);
  const standing = (/** @type {string} */ node) =>
    heard.includes(node) ? "heard" : done.includes(node) ? "done" : refused.includes(node) ? "refused" : "waiting";
  return html`
    <span class="dots ${kind}">
      <span class="muted">${name}</span>
      <span role="img" aria-label="${name}: ${words.meterLabel(done, heard, refused)}">${votersOf(state).map((node) => voter(node, standing(node)))}</span>
      ${[votersOf(state).filter((node) => done.includes(node) || heard.includes(node)).length, heard.length].map(
        (count) => html`<span class="count ${count >= need ? "full" : ""}">${count}</span>`,
      )}
    </span>
  `;
}

/**
 * Show when the value was chosen, and when each node learned it.
 * @param {App} app @param {State} state @param {number} instance @param {(at: number) => void} go
 */
export function choice(app, state, instance, go) {
  const timeline = /** @type {Timeline} */ (app.timeline);
  const view = shownView(app, state, instance);
  const lacksHistory = isEarlier(app, instance);
  const learned = view.learned_at.map(({ node, value, line }) => ({ node, value, at: timeline.at(line) }));
  const missing = state.members.filter((node) => view.learned[node] === undefined && !learned.some((one) => one.node === node));
  const first = view.chosen[0];
  // If there is only one value, do not repeat it for each node.
  const values = [...view.chosen, ...learned].map(({ value }) => value);
  const several = first === undefined || values.some((value) => !sameValue(value, first.value));
  return html`
    <section class="choice" aria-labelledby="choice-title">
      <h3 id="choice-title">${words.choice}</h3>
      ${view.chosen.length > 1 ? html`<p class="bad">${words.disagree}</p>` : nothing}
      ${lacksHistory ? html`<p data-began-earlier>${detailWords.beganEarlier}</p>` : nothing}
      ${first === undefined && !lacksHistory ? html`<p><strong>${words.notChosen}</strong> ${words.notChosenWhy(quorum(state, 2))}</p>` : nothing}
      <ol class="plain moments">
        ${view.chosen.map((one) => {
          const { value, ballot, acceptors: by, line } = one;
          const word = byWord(timeline, state, instance, one);
          return html`<li class="chosen">
            <button class="link" @click=${() => go(timeline.at(line))}>${words.chosenNow}</button>
            ${swatch(timeline, value)} ${words.at(ballot)} <span class="muted">${words.byAcceptors(by)}</span>
            ${word.length === 0 ? nothing : html`<span class="by-word">${words.byWord(word)}</span>`}
          </li>`;
        })}
        ${learned.length === 0 ? nothing : html`<li class="muted">${words.learnedBy}</li>`}
        ${learned.map(
          ({ node, value, at }) => html`<li>
            <button class="link" aria-label=${words.learns(node)} @click=${() => go(at)}>${node}</button>
            ${several ? swatch(timeline, value) : nothing} ${lacksHistory ? nothing : since(timeline, view, value, at)}
          </li>`,
        )}
      </ol>
      ${first === undefined || missing.length === 0 ? nothing : html`<p class="small muted">${words.notLearned(missing)}</p>`}
    </section>
  `;
}

/**
 * Show how long after its value was chosen a node learned it, or that the value was never chosen.
 * @param {Timeline} timeline @param {InstanceView} view @param {Value} value that it learned @param {number} at
 */
function since(timeline, view, value, at) {
  const choice = view.chosen.find((one) => sameValue(one.value, value));
  const ms = timeline.ms[at];
  if (choice === undefined) return html`<span class="bad">${words.learnedUnchosen(words.ms(ms))}</span>`;
  const late = ms - timeline.ms[timeline.at(choice.line)];
  const early = at < timeline.at(choice.line);
  if (early) return html`<span class="bad">${words.learnedEarly(words.ms(-late))}</span>`;
  // Events are in causal order. Clocks may disagree about events that no message connects.
  return html`<span class="muted">${late < 0 ? words.soonerByClock(words.ms(-late)) : words.later(words.ms(late))}</span>`;
}
