// The page's policy of trusted types: all that may become a script's address or markup.

const root = new URL("../", import.meta.url).href;

function only(isAllowed, value) {
  if (!isAllowed) throw new TypeError(`The page does not trust '${value}'.`);
  return value;
}

const rules = {
  createScriptURL: address => only(address.startsWith(root), address),
  createHTML: entity => only(/^&#?\w+;$/.test(entity), entity),
};
const policy = globalThis.trustedTypes?.createPolicy("console", rules) ?? rules;

/** Runs one of the console's modules, such as "markdown/code-worker.js", on its own thread. */
export const startWorker = path => new Worker(policy.createScriptURL(new URL(path, root).href), { type: "module" });

/** What an entity such as "&amp;" stands for. An unknown one stays as it is. */
export function decodeEntity(entity) {
  const template = document.createElement("template");
  template.innerHTML = policy.createHTML(entity);
  const text = template.content.textContent;
  return /.;$/s.test(text) ? entity : text;   // HTML would read "&notes;" as "&not" and "es;"
}
