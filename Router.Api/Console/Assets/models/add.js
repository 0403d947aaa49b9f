// Adds a model of the hub. The router downloads it, and the list shows how far that is.

import { allExperts, expertOf, modelOf } from "../experts/experts.js";
import { command } from "../governance/commands.js";
import { post } from "../page/client.js";
import { $ } from "../page/dom.js";
import { change } from "./change.js";
import { reveal } from "./list.js";
import { idOf, readName } from "./names.js";

export function startAdd() {
  $("add-model").addEventListener("submit", event => {
    event.preventDefault();
    change($("add-now"), $("add-told"), add);
  });
}

async function add() {
  const { path, name, isFile } = readName($("hub-name").value);
  const same = allExperts().find(({ source }) => source?.toLowerCase() === name.toLowerCase());
  if (same && same.state !== "refused") throw new Error(`The mesh already has this model: ${same.name ?? same.id}.`);
  const id = same?.id ?? idOf(name, id => expertOf(id) || modelOf(id));
  try {
    await post("/mesh/experts", { id, model_path: path });
  } catch (error) {
    if (error.code !== "proposal_required") throw error;
    if (!isFile) throw new Error("In this mesh, adding a model takes a vote, and a vote is on one file. Paste the address of a GGUF file, or use OWNER/REPO/FILE.gguf.");
    const reason = `Add ${name}`;
    return {
      text: "In this mesh, adding a model takes a vote.", kind: "admit_expert", values: { id, model: name }, reason,
      command: command("propose", "admit-expert", id, "--model", name, "--reason", reason),
    };
  }
  $("add-model").reset();   // an emptied field would be marked as invalid
  reveal(id);
  return `Added ${id}. The list below shows its state.`;
}
