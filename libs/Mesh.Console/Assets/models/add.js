// Adds a model of the hub, a file, or another server, and follows it until it is known to be a model.

import { askExperts, modelOf } from "../experts/experts.js";
import { sha256, toHex, utf8 } from "../governance/bytes.js";
import { command } from "../governance/commands.js";
import { linesOf } from "../governance/forms.js";
import { call, get, post } from "../page/client.js";
import { $, element } from "../page/dom.js";
import { change, endMessage } from "./change.js";
import { examplesFile } from "./examples.js";
import { idOf, readName } from "./names.js";

/** `find` makes the list show the expert that was added. */
export function startAdd(find) {
  $("add-model").addEventListener("input", () => endMessage($("add-told")));
  $("add-model").addEventListener("submit", event => {
    event.preventDefault();
    change($("add-now"), $("add-told"), () => add($("hub-name").value, find, linesOf($("add-examples").value)));
  });
}

/** A list's item with a button that adds `source`, if there is one. */
export function offerOf(title, lines, verb, source, find) {
  const told = element("div", { role: "status" });
  const button = element("button", { type: "button", className: "small changes", textContent: verb, ariaLabel: `${verb} ${title}` });
  button.onclick = () => change(button, told, () => add(source, find));
  const hints = lines.map(textContent => element("div", { className: "hint", textContent }));
  return element("li", {}, element("div", {}, element("strong", { textContent: title }), ...hints, told), source ? button : null);
}

async function add(typed, find, examples = []) {
  const { path, name, isFile, isLocal } = readName(typed);
  const { experts } = await get("/mesh/experts");   // all of them: an id that exists would be replaced
  const hash = isLocal && crypto.subtle && toHex(await sha256(utf8(path)));   // the list has no paths
  const same = experts.find(({ source, source_hash: own }) => hash ? hash.startsWith(own) : source?.toLowerCase() === name.toLowerCase());
  if (same && same.state !== "refused") throw new Error(`The mesh already has this model: ${same.name ?? same.id}.`);
  const id = same?.id ?? idOf(name, id => modelOf(id) || experts.some(expert => [expert.id, expert.name, ...expert.aliases].includes(id)));
  try {
    await post("/mesh/experts", { id, model_path: path, ...(examples.length > 0 && { examples }) })
      .catch(error => { if (error.code !== "expert_refused") throw error; });   // it is listed, with the reason
  } catch (error) {
    if (error.code !== "proposal_required") throw error;
    if (!isFile) throw new Error("In this mesh, adding a model takes a vote, and a vote is on one file. Paste the address of a GGUF file, or use OWNER/REPO/FILE.gguf.");
    const reason = `Add ${name}`;
    return {
      text: "In this mesh, adding a model takes a vote.", kind: "admit_expert", values: { id, model: name, examples: examples.join("\n") }, reason,
      command: command("propose", "admit-expert", id, "--model", name, ...examples.length ? ["--examples", examplesFile] : [], "--reason", reason),
    };
  }
  find(id);
  return () => outcomeOf(id, typed, isLocal && !same);
}

/** Only a header that was read shows that the name means a model. A file that is none leaves no row behind. */
async function outcomeOf(id, typed, isNewFile) {
  const [expert] = (await askExperts({ only: id })).experts;
  if (!expert) return "";
  const name = expert.name ?? id;
  if (expert.state === "refused") {
    const isDropped = isNewFile && !expert.model && !expert.missing_bytes;
    if (isDropped) await call(`/mesh/experts/${id}`, { method: "DELETE" });
    throw Object.assign(new Error(`${isDropped ? "Nothing was added." : `${name} was refused.`} ${expert.reason}`), { isFinal: isDropped });
  }
  if (!expert.model && !expert.server?.program) return `Adding ${name}… ${expert.reason ?? ""}`;
  if ($("hub-name").value === typed) $("add-model").reset();   // an emptied field would be marked as invalid
  return `Added ${name}.`;
}
