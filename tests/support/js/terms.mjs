// Prints the web UI's glossary, and the terms that it marks in the texts from standard input.
import { readFileSync } from "node:fs";
import { skippedTerms, splitAtTerms } from "../../../web/learn/glossary.js";
import { glossary, multiGlossary } from "../../../web/learn/glossary_words.js";

const texts = JSON.parse(readFileSync(0, "utf-8"));
const piecesOf = (isMulti) => texts.map((text) => splitAtTerms(text, skippedTerms(isMulti)));
process.stdout.write(JSON.stringify({ glossary: [...glossary, ...multiGlossary], pieces: piecesOf(false), multiPieces: piecesOf(true) }));
