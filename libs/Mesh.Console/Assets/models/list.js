// The experts, a row each, with their replicas under them. Rows are changed in place, so a refresh takes no click and no focus away.

import { chatWith } from "../chat/picker.js";
import { layersOf, paused, stageFacts } from "../experts/chain.js";
import { askExperts, gpuLayers, isAvailable, meshStatus, replicated, served } from "../experts/experts.js";
import { keep } from "../governance/render.js";
import { hostOf } from "../map/hosts.js";
import { post } from "../page/client.js";
import { $, element, set } from "../page/dom.js";
import { bytes, count, speed } from "../page/format.js";
import { change } from "./change.js";
import { editExamples } from "./examples.js";
import { isRemovable, removeModel } from "./remove.js";

const facts = { family: "Family", size: "Size", memory: "Memory", device: "Device", speed: "Speed" };
const roles = { leader: "Default.", voter: "Votes in mesh.", specialist: "Specialist in mesh.", fallback: "Fallback of mesh.", none: "Not in mesh." };
let shown = [];
let added = null;   // an id whose row is yet to be seen

/** Scrolls to an expert's row as soon as there is one: it is the last of a list that may be long. */
export const reveal = id => { added = id; };

export function showModels(experts) {
  shown = experts;
  keep($("model-rows"), experts, ({ id }) => id, rowOf, update, $("models-title"));
  $("all-models").hidden = experts.length === 0;
  const { experts_known: known = 0, experts_ready: ready } = meshStatus() ?? {};
  const own = experts.filter(expert => !expert.replica_of && !expert.server);
  const loaded = own.length === known ? own.filter(expert => expert.loaded || expert.replicas_ready > 0).length : ready;
  set($("models-loaded"), known === 0 ? "" : `${loaded} of ${count(known, "model")} loaded. A model loads when it is asked, and stays until another needs the room.`);
  const row = [...$("model-rows").children].find(({ dataset }) => dataset.id === added);
  if (!row) return;
  row.scrollIntoView({ block: "center" });
  added = null;
}

function rowOf({ id }) {
  const small = className => element("div", { className: `hint ${className}` });
  const chat = element("button", { type: "button", className: "small chat", textContent: "Chat", onclick: () => chatWith(nameOf(id)) });
  const told = element("div", { className: "told", role: "status" });
  const examples = element("button", { type: "button", className: "small examples changes" });
  examples.onclick = () => editExamples(id, nameOf(id), examples, told);
  const act = (textContent, className, run) => element("button",
    { type: "button", className: `small ${className}`, textContent, onclick: event => change(event.target, told, () => run(id)) });
  return element("tr", {},
    element("th", { scope: "row" }, element("div", { className: "name" }), small("source"), small("role"), small("chain"), element("a", { className: "hint replicas" })),
    element("td", { className: "condition" }, element("span", { className: "state" }), element("progress", { max: 1 }), small("why"), told),
    ...Object.entries(facts).map(([className, label]) => element("td", { className, "data-label": label }, element("div"), small("more"))),
    element("td", { className: "acts" }, chat, act("Unload", "unload", unload), examples, act("Remove", "remove changes", drop)));
}

function update(row, expert) {
  const part = selector => row.querySelector(selector);
  const { state, model } = expert;
  const name = nameOf(expert.id);
  set(part(".name"), name);
  row.classList.toggle("replica", Boolean(expert.replica_of));
  set(part(".source"), expert.replica_of ? `replica of ${nameOf(expert.replica_of)} on ${hostOf(expert) ?? expert.on_server ?? "a worker"}` : expert.source ?? "");
  set(part(".role"), expert.in_mesh ? `${roles[expert.in_mesh.role]} ${expert.in_mesh.reason}` : "");
  set(part(".chain"), (expert.chain?.stages ?? []).map(stage => `${layersOf(stage)} on ${hostOf(stage)}: ${stageFacts(stage)}`).join("\n"));
  set(part(".replicas"), replicated(expert));
  Object.assign(part(".replicas"), { href: `#machines/${encodeURIComponent(expert.id)}`, hidden: !replicated(expert) || Boolean(expert.on_server) });
  set(part(".state"), state);
  part(".state").className = `state ${state}`;
  Object.assign(part("progress"), { hidden: state !== "loading", value: expert.progress, ariaLabel: `Progress of ${name}` });
  set(part(".why"), [expert.reason ?? expert.only_by_name ?? expert.device_reason, paused(expert.chain?.pause), model?.projector_refusal].filter(Boolean).join(" "));
  for (const [fact, [main, more]] of Object.entries(factsOf(expert))) {
    set(part(`.${fact} div`), main || "–");
    set(part(`.${fact} .more`), more || "");
  }
  Object.assign(part(".chat"), { hidden: !(isAvailable(expert) || expert.replicas_ready > 0) || model?.embeddings_only === true, ariaLabel: `Chat with ${name}` });
  const examples = expert.example_count ? `Examples (${expert.example_count})` : "Examples";
  set(part(".examples"), examples);
  const hasNoField = Boolean(expert.replica_of || expert.server) || state === "refused" || model?.embeddings_only === true;
  Object.assign(part(".examples"), { hidden: hasNoField, ariaLabel: `${examples} of ${name}` });
  Object.assign(part(".unload"), { hidden: !expert.loaded || Boolean(expert.replica_of || expert.server), ariaLabel: `Unload ${name}` });
  Object.assign(part(".remove"), { hidden: !isRemovable(expert), ariaLabel: `Remove ${name}` });
}

function factsOf(expert) {
  const { model, pool, loaded, device, used_bytes: used, budget_bytes: budget } = expert;
  // A family's hash tells people nothing, so it is named after its first expert.
  const relatives = meshStatus()?.pools.find(({ family }) => family === pool)?.experts ?? [];
  const traits = [model?.projector && "sees images", relatives.length > 1 && !expert.on_server && `family of ${nameOf(relatives[0])}`];
  return {
    family: [model?.architecture ?? served(expert), model?.embeddings_only ? "embeddings only" : traits.filter(Boolean).join(", ")],
    size: [model?.file_bytes && bytes(model.file_bytes), model && [model.parameters && parameters(model.parameters), model.quantization].filter(Boolean).join(", ")],
    memory: [loaded && !expert.on_server && bytes(used), expert.chain ? `in ${count(expert.chain.stages.length, "stage")}`
      : loaded ? budget && `of ${bytes(budget)}` : model?.memory_bytes && `needs ${bytes(model.memory_bytes)}`],
    device: [device === "cpu" ? "CPU" : device, gpuLayers(expert)],
    speed: [speed(model?.tokens_per_second)],
  };
}

const parameters = number => `${number < 1e9 ? `${+(number / 1e6).toFixed(1)}\u00a0M` : `${+(number / 1e9).toFixed(1)}\u00a0B`} parameters`;

const nameOf = id => shown.find(expert => expert.id === id)?.name ?? id;

const drop = id => removeModel(shown.find(expert => expert.id === id));

/** As `mesh stop` does. The row's state tells when it is done. */
async function unload(id) {
  await post("/api/generate", { model: id, keep_alive: 0 });
  return async () => (await askExperts({ only: id })).experts[0]?.loaded ? "It is unloaded as soon as it answers nothing." : "";
}
