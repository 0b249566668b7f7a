// Prints the web UI's glossary, and the terms that it marks in the texts from standard input.
import { readFileSync } from "node:fs";
import { splitAtTerms } from "../../../web/learn/glossary.js";
import { glossary } from "../../../web/learn/glossary_words.js";

const texts = JSON.parse(readFileSync(0, "utf-8"));
process.stdout.write(JSON.stringify({ glossary, pieces: texts.map((text) => splitAtTerms(text, new Set())) }));
