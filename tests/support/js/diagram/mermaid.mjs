// Renders the Mermaid diagrams from standard input, and prints each one's SVG and warnings.
import { readFileSync } from "node:fs";
import mermaid from "../../../../web/node_modules/mermaid/dist/index.js";

const pictures = [];
for (const source of JSON.parse(readFileSync(0, "utf-8"))) pictures.push(await mermaid.render("diagram", source));
process.stdout.write(JSON.stringify(pictures));
