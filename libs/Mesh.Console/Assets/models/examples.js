// An expert's example questions: shown, changed and cleared in one form above the list.

import { command } from "../governance/commands.js";
import { linesOf } from "../governance/forms.js";
import { call, get } from "../page/client.js";
import { $, announce, set } from "../page/dom.js";
import { change, endMessage } from "./change.js";

let edited = null;   // the expert's id, and the button that opened the form

const pathOf = id => `/mesh/experts/${encodeURIComponent(id)}/examples`;

/** A command cannot hold the questions, so it names a file that the user has yet to write. */
export const examplesFile = "examples.txt";

export function startExamples() {
  $("edit-examples").addEventListener("submit", event => {
    event.preventDefault();
    change($("save-examples"), $("models-told"), () => save(linesOf($("examples-text").value)));
  });
  $("clear-examples").addEventListener("click", () => change($("clear-examples"), $("models-told"), () => save([])));
  $("edit-examples").addEventListener("input", () => endMessage($("models-told")));
  $("close-examples").addEventListener("click", close);
}

export const editExamples = (id, name, button, told) => change(button, told, async () => {
  endMessage($("models-told"));
  const { examples } = await get(pathOf(id));
  edited = { id, name, button };
  set($("examples-label"), `Example questions of ${name}`);
  $("examples-text").value = examples.join("\n");
  $("edit-examples").hidden = false;
  $("examples-text").focus();
  return "";
});

function close() {
  endMessage($("models-told"));
  $("edit-examples").hidden = true;
  (edited.button.isConnected ? edited.button : $("models-title")).focus();
}

async function save(examples) {
  const { id, name } = edited;
  try {
    await call(pathOf(id), { method: "PUT", body: JSON.stringify({ examples }) });
  } catch (error) {
    if (error.code !== "proposal_required") throw error;
    const reason = `Change the examples of ${id}`;
    return {
      text: "In this mesh, changing examples takes a vote.", kind: "set_examples", values: { expert: id, examples: examples.join("\n") }, reason,
      command: command("propose", "examples", id, ...examples.length ? ["--examples", examplesFile] : ["--none"], "--reason", reason),
    };
  }
  if (edited.id === id) close();   // the row's button gets the focus, and shows their number
  announce(examples.length ? `Saved ${examples.length} examples for ${name}.` : `${name} has no examples now.`);
  return "";
}
