// The disk panel beside the ring: a node's records from the event log, or from its real disk.

/** @import {Timeline} from "../log/timeline.js" */
/** @import {Acts} from "../state/actions.js" */
/** @import {App} from "../state/app.js" */
/** @import {Row} from "./records.js" */

import { diskCondition } from "../log/disk_conditions.js";
import { MAX_BATCH_CHARS } from "../log/values.js";
import { styledValue } from "../ring/parts.js";
import { closed } from "../state/app.js";
import { DISK_FIRST } from "../state/disk.js";
import { sceneOf } from "../state/learn.js";
import { drawn } from "../utils/field.js";
import { html, nothing } from "../vendor/lit-html/lit-html.js";
import { words as general } from "../words.js";
import { sourceOf } from "./events.js";
import { causeOf, diskAt } from "./records.js";
import { diskWords as words } from "./words.js";

/** Return the node whose disk is open. Each scene of a guide starts with its own choice. @param {App} app */
function openNode(app) {
  const guide = sceneOf(app);
  const node = app.disk.scene === (guide?.key ?? null) ? app.disk.node : guide?.scene.disk;
  return node && app.timeline?.members.includes(node) ? node : null;
}

/** Reading needs the token and an active run. @param {App} app */
const canReadReal = ({ mode, live }) =>
  mode === "live" && live.token && Boolean(live.info?.run) && live.ended === null && live.watched === null;

/** @param {string} label @param {() => unknown} click */
const button = (label, click) => html`<button class="link" @click=${click}>${label}</button>`;

/**
 * @param {Acts} acts
 * @param {(request: {node: string, page: number}) => Promise<NonNullable<App["disk"]["real"]>>} readReal
 */
export function makeDiskPanel(acts, readReal) {
  const set = (/** @type {Partial<App["disk"]>} */ part) =>
    acts.update((now) => ({ ...now, disk: { ...now.disk, ...part } }));

  /** Open a node's disk, or close the panel. @param {string | null} node */
  async function show(node) {
    const focus = node === null ? `#ring [data-node="${CSS.escape(openNode(acts.get()) ?? "")}"]` : ".disk-panel";
    acts.update((now) => ({ ...closed(now), disk: { ...DISK_FIRST, node, scene: sceneOf(now)?.key ?? null } }));
    await drawn();
    /** @type {HTMLElement | null} */ (document.querySelector(focus))?.focus();
  }

  /** @param {string} node @param {number} page */
  async function read(node, page) {
    const waiting = { sentence: words.loading };
    set({ real: waiting, page });
    const real = await readReal({ node, page });
    if (acts.get().disk.real === waiting) set({ real });
  }

  /** @param {Timeline} timeline @param {Row} row */
  function select(timeline, row) {
    const at = causeOf(timeline, row);
    const { multi } = timeline;
    set({ page: 0 });
    if (multi === null) return acts.go(at);
    const { log } = multi.run;
    const slot = sourceOf(timeline).lineAt(at)?.slot;
    void multi.select(acts, log.bySlot.has(slot) ? slot : log.route.slotAt(at), at);
  }

  /** @param {App} app @param {Timeline} timeline @param {string} node */
  function fromLog(app, timeline, node) {
    const { rows, page, hasEarlier, beginning, mayHaveMore } = diskAt(timeline, node, app.cursor, app.disk.page);
    const statuses = { ...words.statuses, ...words.statusesOn[diskCondition(timeline, node, app.cursor)] };
    const styled = (/** @type {Row["parts"][number]} */ part) =>
      typeof part === "string" ? part : styledValue(timeline, part.value, MAX_BATCH_CHARS);
    const item = (/** @type {Row} */ row) => html`<li data-status=${row.status}>
      <button class="disk-row" title=${words.goToCause} @click=${() => select(timeline, row)}>
        <span class="muted">${row.number}</span>
        <span>${row.parts.map(styled)}</span>
        <small>${statuses[row.status]}</small>
      </button>
    </li>`;
    return {
      origin: `${words.fromLog} ${words.beginnings[beginning]}`,
      tools: canReadReal(app) ? button(words.read, () => read(node, 0)) : nothing,
      items: [
        paged(rows.map(item), page, hasEarlier, (to) => set({ page: to })),
        mayHaveMore ? html`<li class="disk-aside" data-unreported>${words.unreported}</li>` : nothing,
      ],
    };
  }

  /** @param {App["disk"]} state @param {string} node */
  function fromDisk({ real, page, isRaw }, node) {
    const { records = [], restart = [], earlier_count = 0 } = real?.disk ?? {};
    const items = records.map(
      ({ file, number, status, text, raw }, index) => html`
        ${file === records[index - 1]?.file ? nothing : html`<li class="disk-aside muted">${file}</li>`}
        <li data-status=${status}><div class="disk-row">
          <span class="muted">${number ?? "?"}</span>
          <span>${isRaw ? html`<code>${raw}</code>` : text}</span>
          <small>${status === "ok" ? "" : `✕ ${status}`}</small>
        </div></li>`,
    );
    return {
      origin: real?.sentence,
      tools: html`${button(words.readAgain, () => read(node, 0))}
        ${button(words.follow, () => set({ real: null, page: 0 }))}
        <label><input type="checkbox" .checked=${isRaw} @change=${() => set({ isRaw: !isRaw })} /> ${words.raw}</label>`,
      items: [
        paged(items, page, earlier_count > 0, (to) => read(node, to)),
        restart.map((text) => html`<li class="disk-aside" data-status="note">${text}</li>`),
      ],
    };
  }

  return {
    /** The entry of the selected node's menu. It makes room for an open form. @param {App} app */
    opener: ({ node, selected, timeline, command }) =>
      node === null || selected >= 0 || command.form !== null || !timeline?.members.includes(node)
        ? nothing
        : html`<button class="disk-opener" @click=${() => show(node)}>${words.open}</button>`,

    /** @param {App} app */
    view(app) {
      const [node, { timeline }] = [openNode(app), app];
      if (node === null || timeline === null) return nothing;
      const isReal = canReadReal(app) && app.disk.real !== null;
      const { origin, tools, items } = isReal ? fromDisk(app.disk, node) : fromLog(app, timeline, node);
      const condition = isReal ? "healthy" : diskCondition(timeline, node, app.cursor);
      return html`<section class="disk-panel" tabindex="-1" aria-label=${words.title(node)} data-disk=${condition}>
        <div class="disk-head">
          <strong>${words.title(node)}${condition === "healthy" ? "" : ` (${general.diskStates[condition]})`}</strong>
          <span class="muted" role="status">${origin}</span>
          ${tools} ${button(words.close, () => show(null))}
        </div>
        <div class="disk-records" tabindex="0"><ol class="plain">${items}</ol></div>
      </section>`;
    },
  };
}

/** @param {unknown[]} items @param {number} page @param {boolean} hasEarlier @param {(page: number) => unknown} turn */
function paged(items, page, hasEarlier, turn) {
  const link = (/** @type {string} */ label, /** @type {number} */ to) =>
    html`<li class="disk-aside">${button(label, () => turn(to))}</li>`;
  return [
    hasEarlier ? link(words.earlier, page + 1) : nothing,
    items,
    page > 0 ? link(words.later, page - 1) : nothing,
  ];
}
