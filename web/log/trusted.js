// Workers of this page: their addresses are scripts, so the page's policy wants
// them made by a named policy that knows what it lets through.

const NAME = "paxos-lab-worker";

/** @type {{createScriptURL: (address: string) => any} | null} */
let policy = null;

/** Only the page's own files. @param {string} address */
function own(address) {
  const url = new URL(address);
  if (url.origin !== location.origin || !url.pathname.endsWith(".js")) throw new TypeError(`not a worker of this page: ${address}`);
  return url.href;
}

/** Start a worker. @param {URL} address */
export function workerAt({ href }) {
  policy ??= /** @type {any} */ (window).trustedTypes?.createPolicy(NAME, { createScriptURL: own });
  return new Worker(policy?.createScriptURL(href) ?? own(href), { type: "module" });
}
