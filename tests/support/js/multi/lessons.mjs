// Reports each screen of the Multi-Paxos lessons: its texts, and its position in its story's log.
// Reads each story's events, by the story's name, as JSON from standard input.
import { readFileSync } from "node:fs";
import { findInLog } from "../../../../web/log/moments.js";
import { challenges } from "../../../../web/lessons/challenge/words.js";
import { CHALLENGES } from "../../../../web/state/challenges.js";
import { MULTI_LESSONS } from "../../../../web/lessons/multi_lessons.js";
import { multiLessons } from "../../../../web/lessons/multi_words.js";

const stories = JSON.parse(readFileSync(0, "utf-8"));

function screen(key, { story, slot, at, lock, lists }, caption) {
  const lines = stories[story];
  return { key, story, slot, caption, lock, lists, at: findInLog({ length: lines.length, event: (position) => lines[position] }, at) };
}

/** The screens of one beat: its caption, and the caption after its question. */
function screensOf(id, beat, number) {
  const key = `${id}.${number}`;
  const first = screen(key, beat, multiLessons[id].beats[number - 1]);
  if (beat.question === undefined) return [first];
  const asked = multiLessons[id].questions[number];
  const question = { ...asked, count: beat.question.answers, right: beat.question.right };
  return [{ ...first, question }, screen(`${key}!`, { ...beat, ...beat.question.then }, asked.then)];
}

const lessons = MULTI_LESSONS.map(({ id, beats }) => [
  id,
  { words: { ...multiLessons[id], challenge: challenges[id].goal }, open: CHALLENGES[id], screens: beats.flatMap((beat, index) => screensOf(id, beat, index + 1)) },
]);
process.stdout.write(JSON.stringify(Object.fromEntries(lessons)));
