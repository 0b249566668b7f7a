// The entry point: creates the store, renders the page and connects the features. Actions are in
// app/, live/, sandbox/ and command/; state transitions are in state/.

/** @import {App} from "./state/app.js" */
/** @import {Catalogue} from "./log/types.d.ts" */

import { setVerbs } from "./command/verbs.js";
import * as change from "./state/app.js";
import { compareDrawn } from "./compare/index.js";
import { makeDiskPanel } from "./disk/panel.js";
import { learnDrawn } from "./learn/drawn.js";
import { startTour } from "./learn/index.js";
import { openVariants, openLessons } from "./learn/list.js";
import { MULTI_LESSONS } from "./lessons/multi_lessons.js";
import { guided, left, writing } from "./state/learn.js";
import { recordPlace } from "./state/progress.js";
import { drawn } from "./utils/field.js";
import { post } from "./live/api.js";
import { makeLive } from "./live/controller.js";
import { getJson, watchVersion } from "./log/loader.js";
import { IN_DETAILS, inView } from "./utils/keys.js";
import { keep, kept } from "./utils/storage.js";
import { takeToken } from "./utils/link.js";
import { recipe } from "./recipe/recipes.js";
import { makeSandbox } from "./sandbox/controller.js";
import { plainActs, sentenceOf } from "./state/actions.js";
import { canvasActs, paintCanvases } from "./app/canvas.js";
import { makeCommands } from "./app/commands.js";
import { focusedControl, makeFocus } from "./app/focus.js";
import { listenToKeys, listenToFiles } from "./app/input.js";
import { ignoreDoubleClicks } from "./learn/double_click.js";
import { makeAddress } from "./app/address.js";
import { makeOpener } from "./open/run.js";
import { page } from "./app/page.js";
import { CHANGES, STEPS, makePlayer, settled } from "./app/playing.js";
import { makePanels } from "./app/panels.js";
import { makeStore } from "./state/store.js";
import { announceEvent, noteStep, revealRow } from "./app/announce.js";
import { announceStory } from "./app/story.js";
import { welcome } from "./app/welcome.js";
import { touched, welcomed } from "./state/welcome.js";
import { paused } from "./state/playback.js";
import { showTitle } from "./app/title.js";
import { supportTranslation } from "./app/translation.js";
import { firstTheme, followSystem } from "./app/theme.js";
import { makeStage } from "./app/ring_controller.js";
import { render } from "./vendor/lit-html/lit-html.js";
import { words } from "./words.js";

const root = /** @type {HTMLElement} */ (document.getElementById("page"));

takeToken();
const preferences = { theme: firstTheme(), details: kept("localStorage", "details") === "open", shortcuts: kept("localStorage", "shortcuts") !== "off" };
const store = makeStore({ ...change.FIRST, ...preferences }, draw, settled);
const { get, update } = store;
/** @type {Catalogue} */
let catalogue;
/** Null before the first attempt, and after a failed one. @type {Promise<Catalogue> | null} */
let catalogueLoaded = null;
/** Each promise resolves when its list has loaded. */
let offers = { runs: Promise.resolve(), stories: Promise.resolve() };

const opener = makeOpener(store, loadCatalogue);
const base = {
  ...plainActs(store),
  ...opener,
  go: (/** @type {number} */ at) => {
    noteStep();
    update((now) => change.moved(paused(touched(now)), at));
  },
};
const player = makePlayer(store);
const focus = makeFocus(store);
const live = makeLive(base, () => catalogue, player.toggle);
const sandbox = makeSandbox({ ...base, playOn: player.on }, () => catalogue, (step, cursor) => void commands.give(step, cursor));
/** @type {import("./state/actions.js").Acts} */
const acts = { ...base, openRun, engine: sandbox.engine, fork: sandbox.fork, openSandbox: sandbox.open, judge: () => void sandbox.judge(), link: () => address.link() };
const address = makeAddress(acts, live, sandbox.returnTo, () => offers, () => welcome(store, player.on));
const commands = makeCommands(acts, live, sandbox);
const show = makeStage(store, acts, player, { ...commands, delivers: sandbox.delivers, waits: sandbox.waits });

/* --- drawing --------------------------------------------------------------------- */

/** The actions of the page's templates, in addition to the shared `Acts`. @typedef {typeof pageActs} PageActs */
const pageActs = {
  acts,
  tour: () => update((now) => ({ ...startTour(welcomed(now)), panel: /** @type {const} */ ("learn") })),
  multiPaxos: () => update((now) => guided(welcomed(now), "exhibit", MULTI_LESSONS[0].id, 0)),
  breakIt: () => void acts.openSandbox(recipe({})),
  /** @type {import("./app/frame.js").ChooserActs} */
  choose: {
    run: (name) => void elsewhere(() => acts.openRun(name)),
    story: (name) => void elsewhere(() => acts.openStory(name)),
    files: (files) => void elsewhere(() => opener.openPicked(files)).then(sandbox.judgeIfReady),
  },
  obey,
  setShortcuts,
  node: (/** @type {string} */ node) => update((now) => change.nodePicked(now, node)),
  show: show.acts,
  disk: makeDiskPanel(acts, (request) => post("disk", request)),
  /** @type {import("./app/header.js").HeaderActs} */
  header: {
    menu: () => update((now) => ({ ...now, menu: !now.menu })),
    sections: {
      tour: () => pageActs.tour(),
      lessons: () => openLessons(acts),
      write: () => update((now) => writing(now, now.learn.exercise)),
      sandbox: () => mode("sandbox"),
      live: () => mode("live"),
      runs: () => {
        update((now) => change.sheetToggled(now, "runs"));
        const { sheet, runs, stories } = get();
        if (sheet === "runs") void (runs === null || stories === null ? loadLists() : opener.refreshRuns());
      },
      bugs: () => openVariants(acts),
    },
    sheet: (sheet) => update((now) => change.sheetToggled(now, sheet)),
    latest: () => void openLatestRun(),
    replay: () => mode("replay"),
    verdict: () => {
      update((now) => ({ ...now, panel: "verdict" }));
      showDetails(true);
    },
    details: () => obey("details"),
    fullScreen: () => obey("fullScreen"),
    theme: switchTheme,
  },
  canvas: canvasActs(acts, (flight) => update((now) => change.messagePicked(now, flight))),
  /** Commands for the selection on the stage, for a message, and for the Commands panel. */
  menu: commands.menu,
  controls: commands.controls,
  messageActs: sandbox.messageActs,
  doing: commands.panel,
  /** The mode's own controls: `beside` goes into the run bar, and `stage` below it or in place of a run. @param {App} app */
  beside: (app) => (app.mode === "live" ? live.beside(app) : app.mode === "sandbox" ? sandbox.beside(app) : commands.forkOffer(app)),
  /** @param {App} app */
  stage: (app) => (app.mode === "live" ? live.stage(app) : app.mode === "sandbox" ? sandbox.stage(app) : ""),
  /** A usage hint for the current mode, if it needs one. */
  hint: sandbox.hint,
  challenge: sandbox.challenge,
  /** @param {App} app */
  branches: (app) => (app.mode === "sandbox" ? sandbox.branches(app) : ""),
};

/** Close the tour or lesson, whose text is about the current run, and open another run. @param {() => Promise<void>} open opens that run */
function elsewhere(open) {
  update(left);
  return open();
}

/** Open a run. An active run opens in Live cluster. @type {import("./state/actions.js").Acts["openRun"]} */
async function openRun(run, at, instance, slot) {
  const isActive = await live.openIfActive({ run, at: typeof at === "string" ? at : undefined, instance, slot });
  if (!isActive) await opener.openRun(run, at, instance, slot);
}

/** Open the newest run, which may have been recorded after the list of runs was fetched. */
async function openLatestRun() {
  const latest = (await opener.refreshRuns())?.[0];
  if (latest !== undefined) pageActs.choose.run(latest.run);
}

const redraw = () => {
  panels.spoil();
  update((now) => ({ ...now }));
};
const panels = makePanels(redraw);
let width = 0;
new ResizeObserver(([{ contentRect }]) => {
  if (contentRect.width !== width) redraw();
  width = contentRect.width;
}).observe(root);

function draw() {
  const app = get();
  const due = panels.due(app);
  const focused = focusedControl();
  if (due) render(page(app, pageActs), root);
  if (app.timeline !== null) {
    // Events of a long run are loaded on demand; redraw when they arrive.
    app.timeline.core.onLoaded = redraw;
    if (due) show.drawn(app);
    paintCanvases(app, (width) => update((now) => change.resized(now, width)));
    if (due) revealRow(app);
  }
  if (due) {
    announceStory(app);
    announceEvent(app, get);
  }
  learnDrawn(app, acts);
  recordPlace(app);
  compareDrawn(app, acts);
  sandbox.drawn(app);
  if (!due) return;
  focus.drawn(app, focused);
  // In this order, because the title belongs to the newest entry of the history.
  address.keep(app);
  showTitle(app);
}

/* --- user actions ------------------------------------------------------------------- */

/** @param {import("./utils/keys.js").Command} key */
function obey(key) {
  const command = inView(key, change.isStaged(get()));
  update(touched);
  if (command === "details") return showDetails(!get().details);
  if (command === "fullScreen") return void (document.fullscreenElement === null ? document.documentElement.requestFullscreen() : document.exitFullscreen());
  if (command === "nextKeyMoment") return show.moveToKeyMoment(1);
  if (command === "previousKeyMoment") return show.moveToKeyMoment(-1);
  if (change.isStaged(get()) && IN_DETAILS.has(command)) showDetails(true);
  if (command === "play") return player.toggle();
  if (STEPS.has(command)) noteStep();
  const step = CHANGES[command];
  if (step === undefined) return commands.obey(command);
  update((now) => step(STEPS.has(command) ? paused(now) : now));
  // The search field exists only after the panel has been drawn.
  if (command === "find") void drawn().then(() => document.getElementById("find-text")?.focus());
}

/** Show or hide the details, and remember the choice for the next visit. @param {boolean} details */
function showDetails(details) {
  keep("localStorage", "details", details ? "open" : "closed");
  update((now) => ({ ...now, details, menu: false }));
}

/** Turn single-key shortcuts on or off, and remember the choice for the next visit. @param {boolean} shortcuts */
function setShortcuts(shortcuts) {
  keep("localStorage", "shortcuts", shortcuts ? "on" : "off");
  update((now) => ({ ...now, shortcuts }));
}

/** @param {"replay" | "live" | "sandbox"} tab */
function mode(tab) {
  update((now) => ({ ...change.modeChanged(left(now), tab), sheet: null, menu: false }));
  live.modeChanged(tab === "live");
  if (tab === "sandbox") sandbox.enter();
  if (tab === "replay" && get().timeline === null) void address.showFirst();
}

function switchTheme() {
  const theme = get().theme === "dark" ? "light" : "dark";
  keep("localStorage", "theme", theme);
  wear(theme);
}

/** @param {"light" | "dark"} theme */
function wear(theme) {
  document.documentElement.dataset.theme = theme;
  update((now) => ({ ...now, theme }));
}

/* --- start-up -------------------------------------------------------------------------- */

function begin() {
  root.replaceChildren();
  supportTranslation(document.body);
  document.body.dataset.drop = words.dropHere;
  wear(get().theme);
  followSystem(wear);
  ignoreDoubleClicks();
  listenToKeys(acts, { obey, node: pageActs.node });
  listenToFiles((transfer) => void elsewhere(() => opener.openDropped(transfer)).then(sandbox.judgeIfReady));
  start();
  draw();
  watchVersion(() => update((now) => ({ ...now, newVersion: now.newVersion ?? "offered" })));
}

function start() {
  update((now) => ({ ...now, busy: words.loadingPage, trouble: null }));
  loadCatalogue().catch((error) => update((now) => change.failed(now, sentenceOf(error), start)));
}

/** Load what every run needs. The first success also opens the first page. */
function loadCatalogue() {
  catalogueLoaded ??= Promise.all([getJson("catalogue.json"), getJson("verbs.json").then(setVerbs)]).then(
    ([loaded]) => {
      catalogue = loaded;
      void openFirstPage();
      return catalogue;
    },
    (error) => {
      catalogueLoaded = null;
      throw error;
    },
  );
  return catalogueLoaded;
}

async function openFirstPage() {
  offers = fetchOffers();
  await address.begin();
  void live.ask();
  // The user may come back from a terminal in which a run was recorded.
  window.addEventListener("focus", () => void opener.refreshRuns());
  // If this fails, the first use of the sandbox tries again.
  sandbox.prepare().catch(() => {});
  await reportFailedLists();
}

function loadLists() {
  update((now) => ({ ...now, trouble: null }));
  offers = fetchOffers();
  return reportFailedLists();
}

async function reportFailedLists() {
  await Promise.all([offers.runs, offers.stories]).catch((error) => update((now) => change.failed(now, sentenceOf(error), loadLists)));
}

/** Fetch the lists of runs and stories. The stories can be slow, so the first run does not wait for them. */
function fetchOffers() {
  const offers = {
    runs: getJson("runs.json").then((found) => update((now) => change.runsListed(now, found))),
    stories: getJson("stories.json").then((found) => update((now) => ({ ...now, stories: found.stories }))),
  };
  // Avoid an unhandled rejection. Code that awaits a list later still gets its error.
  for (const list of Object.values(offers)) list.catch(() => {});
  return offers;
}

begin();
