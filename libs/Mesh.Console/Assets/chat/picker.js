// The choice of model beside the question box, and the line that says when it is being loaded or reads a long prompt.

import { allExperts, allModels, defaultPool, expertOf, pageSize } from "../experts/experts.js";
import { $ } from "../page/dom.js";
import { percent } from "../page/format.js";
import { waitsForBudget } from "./budget.js";
import { on, startNew } from "./session.js";

let waiting = null;   // the model whose answer has not begun
let reading = "", racing = "", hasBegun = false;
const reserved = "Waiting for your other answers to end: they have reserved the rest of today's tokens.";
const delay = 1000;   // ms of reading before its progress is shown

export function startPicker() {
  document.addEventListener("experts", () => { list(); tell(); });
  $("model").addEventListener("input", tell);
  on("started", ({ request }) => {
    [waiting, hasBegun] = [request.model, false];
    racing = request.mesh?.race ? "If machines race, the reasoning appears when the first has ended it." : "";
    tell();
  });
  on("grew", ({ message: { content, thought, calls, rounds, kept = 0 } }) => {
    if (waiting && (content || thought || calls || rounds?.length > kept)) arrived();
  });
  on("read", ({ total, processed, time_ms }) => {
    hasBegun = true;
    reading = time_ms >= delay && processed < total ? `Reading the prompt… ${percent(processed / total)}` : "";
    tell();
  });
  for (const event of ["ended", "opened"]) on(event, arrived);
}

/** Comes here from another page, to a new conversation. */
export function chatWith(name) {
  choose(name);
  startNew();
  addEventListener("hashchange", () => $("question").focus(), { once: true });   // it is hidden until then
  location.hash = "chat";
}

function choose(name) {
  if (![...$("model").options].some(({ value }) => value === name)) $("model").add(new Option(name, name));   // a replica, or a model that is not listed yet
  $("model").value = name;
  $("model").dispatchEvent(new Event("input"));
}

function list() {
  // In a large mesh some model always comes or goes, and the list would close each time.
  if (document.activeElement === $("model") && $("model").length > pageSize) return;
  const encoders = new Set(allExperts().filter(({ model }) => model?.embeddings_only).flatMap(({ id, name, aliases }) => [id, name, ...aliases]));
  const listed = new Set(allModels().map(({ id }) => id));
  const names = allModels().filter(({ id, same_as }) => !encoders.has(id) && !listed.has(same_as)).map(({ id }) => id);
  // Only a key with limits lacks "mesh", on which every page starts.
  const chosen = $("model").value === "mesh" && !listed.has("mesh") ? names[0] ?? "mesh" : $("model").value;
  // Earlier releases kept an expert's id. A choice that is gone stays: another model must not get the question unnoticed.
  const kept = names.includes(chosen) ? chosen : expertOf(chosen)?.name ?? chosen;
  const labels = new Map([...names, kept].map(name => [name, name === "mesh" ? "mesh (automatic)" : name]));
  // With one model, "mesh" is only another name for it. A key with limits may have the model, but not that name.
  const [only, ...others] = names.filter(name => name !== "mesh");
  if (others.length === 0 && listed.has("mesh") && expertOf(only)?.in_mesh?.role === "leader") {
    labels.set("mesh", only);
    labels.delete(kept === "mesh" ? only : "mesh");
  }
  const shown = [...$("model").options].map(({ value, textContent }) => [value, textContent]);
  if (JSON.stringify([...labels]) === JSON.stringify(shown)) return;   // an open list would close
  $("model").replaceChildren(...[...labels].map(([name, label]) => new Option(label, name, false, name === kept)));
}

function arrived() {
  waiting = null;
  reading = racing = "";
  tell();
}

function tell() {
  const text = reading || (waiting && !hasBegun && waitsForBudget() && reserved) || noteOf(waiting ?? $("model").value) || racing;
  if ($("loading").textContent !== text) $("loading").textContent = text;   // else a reader would tell it again
}

function noteOf(name) {
  const expert = expertOf(name);
  if (expert?.replicas_ready > 0) return "";
  if (expert?.state === "resting") return expert.reason;
  if (expert?.state === "away") return `${name} is away: its machine is not connected.`;
  if (expert?.state === "loading") return expert.reason && !expert.model ? `${name}: ${expert.reason}` : `Loading ${name}… ${percent(expert.progress)}`;
  if (!waiting) return "";
  if (expert) return expert.state === "unloaded" ? `Loading ${name}…` : "";
  // The router does not tell who the members of a named ensemble are.
  const members = allExperts().filter(({ pool, in_mesh }) => pool && (name !== "mesh" || (pool === defaultPool() && in_mesh?.role !== "fallback")));
  const isCold = members.some(({ state }) => state === "unloaded") && !members.some(({ loaded }) => loaded);
  return isCold || members.some(({ state }) => state === "loading") ? `Loading ${name}…` : "";
}
