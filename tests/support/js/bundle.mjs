// Bundles the web UI for the browser tests, and prints the new files as JSON: {URL path: source}.
//
// Each module in a bundle is replaced by a stub that re-exports from the bundle. A test that imports
// a module by its path therefore gets the same instance as the page.

import { readFileSync } from "node:fs";
import { relative } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "../../../web/node_modules/esbuild/lib/main.js";

const WEB = fileURLToPath(new URL("../../../web/", import.meta.url));
const OPTIONS = { absWorkingDir: WEB, format: "esm", outdir: "unused", write: false, metafile: true };
const files = {};

const urlPath = (file) => `/${relative(WEB, file)}`;

/** Bundle the static imports of some source code, reading the given files instead of the originals. */
function bundle(contents, replacements) {
  const setup = ({ onResolve, onLoad }) => {
    onResolve({ filter: /./ }, ({ kind, path, resolveDir }) => {
      if (kind === "dynamic-import") return { path: urlPath(`${resolveDir}/${path}`), external: true };
      return path.startsWith("/") ? { path, external: true } : undefined;
    });
    onLoad({ filter: /./ }, ({ path }) => {
      const source = replacements[urlPath(path)] ?? readFileSync(path, "utf8");
      return { contents: source.replaceAll("import.meta.url", `(location.origin + "${urlPath(path)}")`) };
    });
  };
  return build({ ...OPTIONS, stdin: { contents, resolveDir: WEB }, bundle: true, plugins: [{ name: "web-ui", setup }] });
}

/** Bundle the modules that an entry point needs and that no earlier bundle contains. */
async function addPageBundle(entry) {
  const bundlePath = `/${entry}.bundle.js`;
  // This import comes first, so that the modules run in their usual order.
  const statements = [`import "./${entry}";`];
  const { inputs } = (await bundle(statements[0], files)).metafile;
  const entryPoints = Object.keys(inputs).filter((path) => path !== "<stdin>" && !(`/${path}` in files));
  const { outputs } = (await build({ ...OPTIONS, entryPoints })).metafile;
  const stubs = {};
  for (const { entryPoint, exports } of Object.values(outputs)) {
    const alias = (name) => `"${entryPoint} ${name}"`;
    statements.push(`export { ${exports.map((name) => `${name} as ${alias(name)}`)} } from "./${entryPoint}";`);
    stubs[`/${entryPoint}`] = `export { ${exports.map((name) => `${alias(name)} as ${name}`)} } from "${bundlePath}";`;
  }
  files[bundlePath] = (await bundle(statements.join("\n"), files)).outputFiles[0].text;
  Object.assign(files, stubs);
}

await addPageBundle("main.js");
await addPageBundle("multi/index.js");
// A worker has no DOM and cannot import the page's bundle, so it gets its own copy of each module.
for (const worker of ["log/index_worker.js", "log/compression_worker.js", "sandbox/worker.js"]) {
  files[`/${worker}`] = (await bundle(`import "./${worker}";`, {})).outputFiles[0].text;
}
process.stdout.write(JSON.stringify(files));
