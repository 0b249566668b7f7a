// Reports the texts of the tour and the single-decree lessons, and the position of each in its story.
// Reads the path of a directory of stories as JSON from standard input.
import { readFileSync } from "node:fs";
import { SINGLE_LESSONS } from "../../../web/lessons/single_lessons.js";
import { CHALLENGES } from "../../../web/state/challenges.js";
import { allPlaces } from "../../../web/lessons/guides.js";
import { INTRO } from "../../../web/lessons/intro.js";
import { find, numberOf } from "../../../web/log/moments.js";
import { words } from "../../../web/learn/words.js";
import { narrate } from "../../../web/log/narration.js";
import { buildTimeline } from "../../../web/log/timeline.js";
import { packRecipe, unpackRecipe } from "../../../web/sandbox/recipe.js";

const { folder } = JSON.parse(readFileSync(0, "utf-8"));
const catalogue = JSON.parse(readFileSync(new URL("../../../paxos/events/catalogue.json", import.meta.url), "utf-8"));

const made = new Map();
function timelineOf(story) {
  if (!made.has(story)) {
    const file = (name) => readFileSync(`${folder}/${story}/${name}`, "utf-8");
    const lines = file("events.jsonl").trimEnd().split("\n").map((line) => JSON.parse(line));
    made.set(story, buildTimeline(catalogue, { lines, meta: JSON.parse(file("run.json")), verdict: JSON.parse(file("verdict.json")) }));
  }
  return made.get(story);
}

/** Where a scene's moments are. */
function scene({ story, at, window = [], node, instance, majorities }) {
  const timeline = timelineOf(story);
  const place = find(timeline, at);
  return {
    story,
    at: place,
    instance: instance === undefined ? null : numberOf(timeline, instance),
    majorities: majorities ?? null,
    said: place < 0 ? null : narrate(catalogue, timeline.line(place)),
    window: window.map((moment) => find(timeline, moment)),
    lane: node === undefined || timeline.lanes.includes(node),
  };
}

const describeLesson = ({ id, beats }, all) => ({
  id,
  title: all[id]?.title,
  section: all[id]?.section,
  source: all[id]?.source,
  insight: all[id]?.insight,
  challenge: words.challenges[id]?.goal,
  beats: beats.length,
  captions: all[id]?.beats.length,
  texts: all[id]?.beats,
  questions: beats.filter((beat) => beat.question).length,
  texts: all[id]?.beats,
  asked: all[id]?.question,
});

process.stdout.write(
  JSON.stringify({
    places: await Promise.all(allPlaces().filter(({ beat }) => beat.slot === undefined).map(async ({ key, id, beat, beatNumber }) => {
      const texts = (key.startsWith("exhibit/") ? words.lessons : words.tour)[id];
      const { question } = beat;
      const [guide, lesson] = key.split("/");
      const open = beat.offersChallenge && { recipe: CHALLENGES[guide === "exhibit" ? lesson : guide].recipe };
      return {
        key,
        scene: scene(beat),
        then: question?.then === undefined ? null : scene({ ...beat, ...question.then }),
        question: question === undefined ? null : { answers: question.answers, right: question.right },
        asked: texts.questions?.[beatNumber] ?? texts.question,
        open: open ?? null,
        majorities: beat.majorities ?? null,
        /** What comes out of the link to its recipe. */
        linked: open === undefined ? null : await unpackRecipe(await packRecipe(open.recipe)),
      };
    })),
    intro: INTRO.map((step) => describeLesson(step, words.tour)),
    exhibits: SINGLE_LESSONS.map((step) => describeLesson(step, words.lessons)),
  }),
);
