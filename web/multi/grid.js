// The grid of nodes by slots, below the caption. cells.js computes what it shows.

/** @import {App} from "../state/app.js" */
/** @import {Acts} from "../state/actions.js" */
/** @import {Timeline} from "../log/timeline.js" */
/** @import {Cell, Column} from "./cells.js" */
/** @import {MultiRun, SlotView} from "./run.js" */

import { diskCondition, isStateGone } from "../log/disk_conditions.js";
import { isSpare, votersOf } from "../log/quorums.js";
import { stateAt } from "../log/timeline.js";
import { ring as ringWords } from "../ring/ring_words.js";
import { shortened } from "../ring/shorten.js";
import { widthOf } from "../ring/text.js";
import { asLine } from "../spacetime/palette.js";
import { isSimplified } from "../state/challenges.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { words as general } from "../words.js";
import { NO_OP_COLOUR, colourAt } from "./batches.js";
import { columnsAt, rowsAt } from "./cells.js";
import { selectSlot } from "./picker.js";
import { epochInName, slotInWords, slotName } from "../log/slots.js";
import { multiWords } from "./words.js";

const words = multiWords.grid;
const [MIN_COLUMNS, MAX_COLUMNS, MAX_PHONE_COLUMNS] = [3, 24, 8];
/** The least width of a slot's column, and the width of the two outer columns together, as in multi.css. */
const [COLUMN_EM, OUTER_EM] = [5.6, 7.6];
const WIDE_COLUMN_EM = 8.2;
/** What a column's padding, a cell's border and a tick take from a batch's name, and the name's font, as in multi.css. */
const [CELL_MARGINS_EM, NAME_EM, MIN_NAME_PX] = [1.7, 0.86, 10.5];
/** The longest name of a slot that fits above a narrow column. */
const MAX_HEADING_CHARS = 7;

/** Where each run's window began when it was last drawn. @type {WeakMap<MultiRun, number>} */
const starts = new WeakMap();

/**
 * Return how many columns fit. The first drawing guesses, and the stage draws again once it has a size.
 * @param {number} columnEm
 */
function columnCount(columnEm) {
  const grid = document.querySelector(".slot-grid");
  if (grid === null) return MIN_COLUMNS;
  const count = Math.floor(
    (grid.clientWidth / Number.parseFloat(getComputedStyle(grid).fontSize) - OUTER_EM) / columnEm,
  );
  return Math.min(
    Math.max(count, MIN_COLUMNS),
    matchMedia("(max-width: 760px)").matches ? MAX_PHONE_COLUMNS : MAX_COLUMNS,
  );
}

/**
 * Return the text to draw for each batch's name. The style sheet cuts a long name at its end, so a name is shortened
 * here only if it would then look like another.
 * @param {string[]} names all that the grid shows @param {number} count of columns
 */
function distinctNames(names, count) {
  const grid = document.querySelector(".slot-grid");
  if (grid === null) return new Map();
  const emPx = Number.parseFloat(getComputedStyle(grid).fontSize);
  const roomPx = (grid.clientWidth - OUTER_EM * emPx) / count - CELL_MARGINS_EM * emPx;
  const fits = (/** @type {string} */ text) => widthOf(text, Math.max(NAME_EM * emPx, MIN_NAME_PX)) <= roomPx;
  return new Map(
    names.map((name) => {
      const distinct = shortened(name, names, fits);
      return [name, distinct === shortened(name, [], fits) ? name : distinct];
    }),
  );
}

/** The colour classes that exist. style.css has those of the palette. */
let colourCount = NO_OP_COLOUR;

/** Define the CSS classes for the colours of a slot with this many batches. @param {number} batchCount */
function defineColours(batchCount) {
  for (; colourCount <= Math.max(batchCount, NO_OP_COLOUR); colourCount += 1) {
    const [sheet, index] = [new CSSStyleSheet(), colourCount];
    sheet.replaceSync(
      `.v${index}, .uv${index}, .sv${index} { --of-value: ${colourAt(index)}; --line-of-value: ${asLine(colourAt(index))} } ` +
        `.v${index} { fill: var(--of-value); background-color: var(--of-value) }`,
    );
    document.adoptedStyleSheets = [...document.adoptedStyleSheets, sheet];
  }
}

/** @param {App} app @param {Acts} acts */
export function slotGrid(app, acts) {
  const timeline = /** @type {Timeline} */ (app.timeline);
  const view = /** @type {SlotView} */ (timeline.multi);
  const { run, slot: selected } = view;
  const at = view.momentAt(app.cursor);
  const hasLongHeadings = [run.log.slots[0] ?? 0, selected].some((slot) => slotName(slot).length > MAX_HEADING_CHARS);
  const count = columnCount(run.log.replicas.hasLongNames || hasLongHeadings ? WIDE_COLUMN_EM : COLUMN_EM);
  const { columns, start } = columnsAt(run.log, timeline.members, at, { selected, count, start: starts.get(run) ?? 0 });
  // The first drawing has too few columns, so its window must not be kept.
  if (document.querySelector(".slot-grid") !== null) starts.set(run, start);
  const { chosen, rows } = rowsAt(run.log, timeline.members, at, columns);
  defineColours(Math.max(...columns.map(({ slot }) => run.log.replicas.batchesOf(slot).length)));
  const { nodes } = stateAt(timeline, app.cursor);
  const batches = [chosen, ...rows.map(({ cells }) => cells)].flat().flatMap((cell) => cell.batches);
  const names = distinctNames([...new Set(batches.map(({ name }) => name))], count);

  const isInUse = (/** @type {number} */ slot) => run.log.earlierSlots.has(slot) || run.log.spanOf(slot).opened <= at;
  /** Select a slot. The moment stays, unless nothing has happened in the slot yet. @param {number} slot */
  const select = (slot) =>
    run.log.hasSlot(slot)
      ? selectSlot(acts, slot, isInUse(slot) || !run.log.bySlot.has(slot) ? at : undefined)
      : Promise.resolve();
  const walk = async (/** @type {KeyboardEvent} */ event) => {
    const { slots } = run.log;
    const rank = {
      ArrowLeft: run.log.rankOf(selected) - 1,
      ArrowRight: run.log.rankOf(selected + 1),
      Home: 0,
      End: slots.length - 1,
    }[event.key];
    if (rank === undefined || event.shiftKey || event.altKey || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    event.stopPropagation();
    if (slots[rank] !== undefined) await select(slots[rank]);
    requestAnimationFrame(() =>
      /** @type {HTMLElement | null} */ (document.querySelector(".slot-grid .selected button"))?.focus(),
    );
  };
  const look = (/** @type {Column} */ column) =>
    [
      column.slot === selected ? "selected" : "",
      column.endsEpoch ? "epoch-end" : "",
      column.isSkipped ? "skipped" : "",
      run.log.hasSlot(column.slot) ? "" : "unused",
    ].join(" ");
  const isSpareIn = (/** @type {Column} */ { slot, isFolded }, /** @type {string} */ node) =>
    !isFolded && run.log.replicas.voters.of(slot)?.includes(node) === false;
  /** @param {Cell[]} cells @param {number} promisedFrom @param {string} [node] */
  const row = (cells, promisedFrom, node) =>
    cells.map((cell, index) => {
      const column = columns[index];
      const joins = cell.state === "snapshot" && cells[index - 1]?.state === "snapshot";
      return html`<td class="${look(column)} ${column.slot >= promisedFrom ? "promised" : ""}" data-slot=${column.name}
        ?data-spare=${node !== undefined && isSpareIn(column, node)}
        @click=${() => void select(column.slot)}>${drawCell(cell, column, joins, names)}</td>`;
    });

  const epochEnd = (/** @type {Column} */ { slot }) =>
    words.epochEnds[run.log.replicas.causeOfEpoch(run.log.replicas.epochs.of(slot) + 1)];
  /** @param {Column} column */
  const hint = (column) => (column.endsEpoch ? epochEnd(column) : column.followsUpkeep ? words.upkeepBefore : nothing);
  /** @param {Column} column */
  const heading = (column) => html`<th scope="col" class=${look(column)} data-slot=${column.slot} title=${hint(column)}>
    <button aria-label=${column.isFolded ? words.folded(column.name) : multiWords.slotTitle(column.name)}
      title=${hint(column) === nothing && !column.isFolded ? multiWords.slotTitle(slotInWords(column.slot)) : nothing}
      aria-pressed=${column.slot === selected} aria-disabled=${!run.log.hasSlot(column.slot)}
      tabindex=${column.slot === selected ? 0 : -1}
      @click=${() => void select(column.slot)}>${column.followsUpkeep ? "… " : ""}${column.name}</button>
  </th>`;
  const nodeRows = rows.map(({ node, leads, replaced, ...stored }) => {
    const disk = diskCondition(timeline, node, app.cursor);
    const isGone = isStateGone(disk);
    const promise = isGone ? null : stored.promise;
    /** @type {Cell[]} */
    const cells = isGone ? stored.cells.map(() => ({ state: "empty", batches: [] })) : stored.cells;
    const status = nodes[node]?.status ?? "up";
    const halted = isGone ? general.diskTags[disk] : ringWords.condition(nodes[node]);
    const promised = promise === null ? "" : words.promise(promise.ballot, slotName(promise.from));
    const leaderMark =
      leads === null || status === "down"
        ? nothing
        : html` <span class="leads" role="img" aria-label=${multiWords.leads(leads)}
          title=${multiWords.leads(leads)}>★</span>`;
    const diskHint = replaced === null ? nothing : multiWords.disks[replaced];
    const condition =
      halted === null && replaced === null
        ? nothing
        : html`<small title=${diskHint}>${halted ?? words.disks[replaced ?? "new"]}</small>`;
    const ballot = promise === null ? nothing : html`<span role="img" aria-label=${promised}>${promise.ballot}</span>`;
    const spare = isSpare(timeline, node)
      ? html`<small class="spare" title=${multiWords.spareHint}>${multiWords.spare}</small>`
      : nothing;
    return html`<tr data-row=${node} class=${status} ?data-spare=${isSpare(timeline, node)}>
      <th scope="row">
        ${node}${leaderMark}
        ${spare} ${condition}
      </th>
      ${row(cells, promise?.from ?? Infinity, node)}
      <td class="promise" title=${promised}>${ballot}</td>
    </tr>`;
  });
  const lastEpoch = epochInName(columns[columns.length - 1].slot);
  const legend = [
    ...words.legend,
    ...(view.hasSpares ? [words.spareLegend] : []),
    ...(lastEpoch > 0 ? [words.epochLegend(lastEpoch)] : []),
    ...(columns.some((one) => one.followsUpkeep) ? [words.upkeepLegend] : []),
  ].map((part) => html`<span>${part}</span> `);
  const voters =
    view.hasSpares && !isSimplified(app)
      ? html`<p class="slot-voters" data-voters=${votersOf(timeline).join(" ")}>${view.votersText(app.cursor)}</p>`
      : nothing;
  return html`
    <div class="slot-grid">
      ${voters}
      <table aria-label=${words.label}>
        <thead @keydown=${walk}>
          <tr>
            <th scope="col" class="muted">${words.slot}</th>
            ${columns.map(heading)}
            <th scope="col"><span class="visually-hidden">${words.promised}</span></th>
          </tr>
        </thead>
        <tbody>
          <tr data-row="chosen"><th scope="row">${words.chosen}</th>${row(chosen, Infinity)}<td></td></tr>
          ${nodeRows}
        </tbody>
      </table>
      <p class="slot-legend muted" ?data-unused=${run.log.slots.length === 0}>${legend}</p>
    </div>
  `;
}

/**
 * @param {Cell} cell @param {Column} column @param {boolean} joins whether it continues the snapshot on its left
 * @param {Map<string, string>} names the text to draw for each batch's name
 */
function drawCell(cell, { isSkipped }, joins, names) {
  const { state, batches, ballot, failures } = cell;
  const details = [
    ballot,
    isSkipped && words.states.skipped,
    failures && words.failedWhy(failures.count),
    batches.some(({ name }) => name === multiWords.internalRead || name === multiWords.pulse) && words.labsRead,
  ];
  const text = [batches.map(({ name }) => name).join(", "), words.states[state], ...details]
    .filter(Boolean)
    .join(" · ");
  const note = isSkipped && batches.length > 0 ? words.states.skipped : noteOf(cell);
  const isNamed = state === "gap" || (state === "snapshot" && !joins);
  const content = isNamed
    ? html`<small>${words.states[state]}</small>`
    : batches.map(({ name, colour }) => html`<b class="sv${colour}">${names.get(name) ?? name}</b>`);
  return html`<div class="cell ${state} ${joins ? "joins" : ""} ${batches.length === 1 ? `sv${batches[0].colour}` : ""}"
    ?data-failed=${failures?.isAll} role="img" aria-label=${text} title=${text}>
    ${content}
    ${note === undefined ? nothing : html`<small class="note">${note}</small>`}
  </div>`;
}

/** Return the second line of a cell, if it has one. @param {Cell} cell */
function noteOf({ state, ballot, failures }) {
  if (state !== "applied") return state === "learned" ? words.states.learned : ballot;
  if (failures === undefined) return `✓ ${words.states.applied}`;
  return failures.isAll ? words.noEffect : words.someFailed(failures.count);
}
