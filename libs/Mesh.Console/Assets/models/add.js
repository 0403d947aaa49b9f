// Adds a model of the hub, or another server. The list shows how far a download is.

import { modelOf } from "../experts/experts.js";
import { command } from "../governance/commands.js";
import { linesOf } from "../governance/forms.js";
import { get, post } from "../page/client.js";
import { $ } from "../page/dom.js";
import { change } from "./change.js";
import { examplesFile } from "./examples.js";
import { reveal } from "./list.js";
import { idOf, readName } from "./names.js";

/** `find` makes the list show the expert that was added. */
export function startAdd(find) {
  $("add-model").addEventListener("submit", event => {
    event.preventDefault();
    addModel($("add-now"), $("hub-name").value, find, linesOf($("add-examples").value));
  });
}

export const addModel = (button, typed, find, examples = []) => change(button, $("add-told"), () => add(typed, find, examples));

async function add(typed, find, examples) {
  const { path, name, isFile } = readName(typed);
  const { experts } = await get("/mesh/experts");   // all of them: an id that exists would be replaced
  const same = experts.find(({ source }) => source?.toLowerCase() === name.toLowerCase());
  if (same && same.state !== "refused") throw new Error(`The mesh already has this model: ${same.name ?? same.id}.`);
  const id = same?.id ?? idOf(name, id => modelOf(id) || experts.some(expert => [expert.id, expert.name, ...expert.aliases].includes(id)));
  try {
    await post("/mesh/experts", { id, model_path: path, ...(examples.length > 0 && { examples }) });
  } catch (error) {
    if (error.code !== "proposal_required") throw error;
    if (!isFile) throw new Error("In this mesh, adding a model takes a vote, and a vote is on one file. Paste the address of a GGUF file, or use OWNER/REPO/FILE.gguf.");
    const reason = `Add ${name}`;
    return {
      text: "In this mesh, adding a model takes a vote.", kind: "admit_expert", values: { id, model: name, examples: examples.join("\n") }, reason,
      command: command("propose", "admit-expert", id, "--model", name, ...examples.length ? ["--examples", examplesFile] : [], "--reason", reason),
    };
  }
  $("add-model").reset();   // an emptied field would be marked as invalid
  find(id);
  reveal(id);
  return `Added ${id}. The list below shows its state.`;
}
