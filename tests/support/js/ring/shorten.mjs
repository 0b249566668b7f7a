// Shortens the texts of each group in the JSON on standard input, as if they were shown side by side.
import { readFileSync } from "node:fs";
import { shortenedTo } from "../../../../web/ring/shorten.js";

const { groups, maxChars } = JSON.parse(readFileSync(0, "utf-8"));
const shortened = groups.map((texts) => texts.map((text) => shortenedTo(text, texts, maxChars)));
process.stdout.write(JSON.stringify(shortened));
