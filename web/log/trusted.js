// Starts web workers. The Content Security Policy requires Trusted Types, so a worker's URL must
// come from a named policy that validates it.

const NAME = "paxos-lab-worker";

/** @type {{createScriptURL: (address: string) => any} | null} */
let policy = null;

/** Return the URL if it is a script from this origin, and throw otherwise. @param {string} address */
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
