// Models that are made from others, with a system prompt, parameters or an adapter.

import { chatWith } from "../chat/picker.js";
import { allModels, firstExperts } from "../experts/experts.js";
import { sha256, toHex } from "../governance/bytes.js";
import { command } from "../governance/commands.js";
import { linesOf } from "../governance/forms.js";
import { fill, keep } from "../governance/render.js";
import { confirmed } from "../owner/confirm.js";
import { call, post } from "../page/client.js";
import { $, element, set } from "../page/dom.js";
import { change } from "./change.js";

/** Ollama's errors have no code. */
const needsVote = error => error.status === 403 && /mesh propose (create|remove-model) /.test(error.message);

export function startCreate() {
  $("create-model").addEventListener("submit", event => {
    event.preventDefault();
    change($("create-now"), $("create-told"), create);
  });
  document.addEventListener("experts", draw);
}

function draw() {
  const { experts = [], created = [] } = firstExperts() ?? {};
  const names = [...new Set([...experts.filter(({ model, unlisted }) => model && !unlisted).map(({ name }) => name), ...created.map(({ name }) => name)])];
  fill($("create-parents"), names, () => names.map(name => new Option(name, name)));
  keep($("created-models"), created, ({ name }) => name, rowOf, update, $("create-title"));
}

function rowOf({ name }) {
  const button = (text, ariaLabel, onclick) => element("button", { type: "button", className: "small", textContent: text, ariaLabel, onclick });
  const remove = button("Remove", `Remove ${name}`, () => change(remove, $("created-told"), () => drop(name)));
  return element("li", {}, element("div", {}, element("strong", { textContent: name }), element("p", { className: "hint" })),
    element("span", {}, button("Chat", `Chat with ${name}`, () => chatWith(name)), " ", remove));
}

function update(row, { name, from, expert }) {
  set(row.querySelector(".hint"), `Made from ${from}${expert ? "" : ", which the mesh does not have now"}.`);
  row.querySelector("button").hidden = !allModels().some(({ id }) => id === name);
}

async function create() {
  const model = $("create-name").value.trim(), from = $("create-from").value.trim();
  const body = { model, from, system: $("create-system").value.trim(), parameters: parametersOf($("create-parameters").value), stream: false };
  const isTaken = firstExperts()?.created.some(({ name }) => name.toLowerCase() === model.toLowerCase().replace(/:latest$/, ""));
  if (isTaken && !await confirmed(`Replace ${model}?`, "Its system prompt, parameters and adapter are replaced.", "Replace")) return "";
  for (const file of $("create-adapter").files) body.adapters = { [file.name]: await upload(file) };
  const { status: notes, operation } = await (await post("/api/create", { ...body, dry_run: true })).json();
  try {
    await post("/api/create", body);
  } catch (error) {
    if (!needsVote(error)) throw error;
    const reason = `Create ${model}`;
    return {
      text: `In this mesh, creating a model takes a vote. ${notes ?? ""}`, kind: "create_model", values: { model: JSON.stringify(operation.model) },
      reason, command: command("propose", "create", model, "-f", "Modelfile", "--reason", reason),
    };
  }
  $("create-model").reset();
  return `Created ${model}. ${notes ?? ""}`;
}

/** Each line has a name and its value. Only `stop` is a text, and there may be several. */
function parametersOf(text) {
  const lines = linesOf(text).map(line => line.match(/^(\w+)[\s:=]+(.+)$/)?.slice(1) ?? [line, ""]);
  const stop = lines.filter(([name]) => name === "stop").map(([, value]) => value.replace(/^"(.*)"$/, "$1"));
  const numbers = lines.map(([name, value]) => [name, value === "" || isNaN(value) ? value : Number(value)]);
  return { ...Object.fromEntries(numbers), ...stop.length > 0 && { stop } };
}

async function upload(file) {
  const digest = `sha256:${toHex(await sha256(await file.arrayBuffer()))}`;
  await call(`/api/blobs/${digest}`, { method: "POST", type: "application/octet-stream", body: file });
  return digest;
}

async function drop(name) {
  if (!await confirmed(`Remove ${name}?`, "Its system prompt, parameters and adapter go. The model that it was made from stays.", "Remove")) return "";
  try {
    await call(`/mesh/experts/${encodeURIComponent(name)}`, { method: "DELETE" });
  } catch (error) {
    if (!needsVote(error)) throw error;
    const reason = `Remove ${name}`;
    return {
      text: "Removing this model takes a vote.", kind: "remove_model", values: { name }, reason,
      command: command("propose", "remove-model", name, "--reason", reason),
    };
  }
  return `Removed ${name}.`;
}
