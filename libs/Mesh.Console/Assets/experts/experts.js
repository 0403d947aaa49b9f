// The experts: who there is, in which state, how fast, how much they count. Lines are changed in place, so a refresh takes no click and no focus away.

import { keep } from "../governance/render.js";
import { showDown, showGoverned } from "../governed/banner.js";
import { hostOf } from "../map/hosts.js";
import { get, post } from "../page/client.js";
import { hue } from "../page/colours.js";
import { $, element, set } from "../page/dom.js";
import { count, percent } from "../page/format.js";
import { page } from "../page/pages.js";
import { shares } from "./charts.js";
import { dial, turn } from "./phase.js";
import { template } from "./template.js";

const every = 2000, everyList = 30_000;   // ms between two looks, and between two lists of the models of a large mesh
const mostReplicas = 4, mostVoters = 16;
export const pageSize = 50;
const lines = new WeakMap();
let first = null, experts = [], models = [], status = null;
let listedFor = "", listedAt = -Infinity;   // the experts as they were when the models were asked for, and when that was
let begun = 0, shown = 0;   // numbers of looks

/** The picture of the mesh and the list of batches may stay open all day, so the header lets the mesh sleep there. */
const quietly = sign => ["machines", "requests"].includes(page()) ? `${sign}wake=false` : "";

/** One page of experts, each followed by its first replicas. */
export const askExperts = query =>
  get(`/mesh/experts?${new URLSearchParams({ limit: pageSize, replicas: mostReplicas, ...query })}${quietly("&")}`);

/** The first page; null before the router has answered. */
export const firstExperts = () => first;

/** The first page, the chosen model, and those that voted lately. */
export const allExperts = () => experts;

export const meshStatus = () => status;

/** What clients can name: ensembles, experts and aliases. */
export const allModels = () => models;

export const modelOf = name => models.find(model => model.id === name);

/** What is known of an expert, by its id, name or alias; undefined while the router has none of that name. */
export const expertOf = name => experts.find(expert => expert.id === name) ?? experts.find(expert => expert.name === name || expert.aliases?.includes(name));

/** Whether it answers, at once or after a load. */
export const isAvailable = ({ state }) => state === "ready" || state === "unloaded";

/** The pool of "mesh". */
export const defaultPool = () => status?.pools.find(pool => pool.default)?.family;

/** Whether the model of this name runs on another server. */
export const isOnServer = name => Boolean((name === "mesh" ? experts.find(({ pool }) => pool === defaultPool()) : expertOf(name))?.on_server);

/** What a server's entry stands for; empty for a model. */
export const served = ({ server }) => server?.program ? `${server.program} with ${count(server.models, "model")}` : "";

/** The tokens that a conversation may have; undefined while nobody would answer. */
export const contextLength = name => modelOf(name)?.context_length;

/** What audits found of an expert; empty while there were none. */
export const audited = ({ audits }) => !audits ? "" : audits.verdict === "breach" ? "failed an audit" : `${count(audits.passed, "audit")} passed`;

/** How much of an expert is on a GPU; empty while none is. */
export const gpuLayers = ({ gpu_layers: some, layers }) => some > 0 ? `${some}\u00a0of\u00a0${layers}\u00a0layers` : "";

/** How many copies an expert has; empty for one alone. */
export const replicated = ({ replica_count: all, replicas_ready: ready }) => all > 1 ? `${ready.toLocaleString("en")} of ${count(all, "replica")} ready` : "";

export async function startExperts() {
  for (;;) {
    const late = setTimeout(() => say("The router cannot be reached.", "", "away"), 6000);   // one without power sends no error
    if (!document.hidden || !status) await refresh();
    clearTimeout(late);
    await new Promise(go => setTimeout(go, every));
  }
}

export async function refresh() {
  const look = ++begun;
  try {
    const [now, answer] = await Promise.all([get(`/mesh/status${quietly("?")}`), askExperts()]);
    const isWhole = answer.total <= pageSize;
    const outline = JSON.stringify([now.experts_known, now.experts_ready, answer.created,
      answer.experts.map(({ id, state, model }) => [id, state, model?.context_length])]);
    const isListed = outline === listedFor || (!isWhole && performance.now() - listedAt < everyList);
    const [listed, others] = await Promise.all([isListed ? null : get("/v1/models"), isWhole ? [] : askOthers(answer.experts)]);
    if (look < shown) return;   // it would undo what a click has changed since
    shown = look;
    [first, experts, status] = [answer, [...answer.experts, ...others], now];
    if (listed) [models, listedFor, listedAt] = [listed.data, outline, performance.now()];
    document.dispatchEvent(new CustomEvent("status", { detail: status }));
    showGoverned(status.governance);
    const loaded = status.experts_unloaded > 0 ? `, ${status.experts_ready} loaded` : "";
    const replicas = status.replicas_known > status.experts_known ? `${status.replicas_ready} of ${status.replicas_known} replicas · ` : "";
    const available = status.experts_ready + status.experts_unloaded;
    say(status.experts_known === 1 && available === 1 ? "1 model" : `${available} of ${count(status.experts_known, "model")}${loaded}`,
      `${replicas}K = ${status.ensemble.k}, ${status.ensemble.gate} gate, ${status.ensemble.mix} mix`, status.status);
    if (status.storage_fault) say(status.storage_fault, "", "away");
  } catch (error) {
    say(error.message, "", "away");
    return;
  }
  show();
  document.dispatchEvent(new Event("experts"));
}

async function askOthers(known) {
  const only = [$("model").value, ...[...shares(50).keys()].slice(0, mostVoters)].filter(name => name !== "mesh" && !known.some(({ id }) => id === name));
  return only.length === 0 ? [] : (await askExperts({ only })).experts;
}

function say(text, detail, state) {
  set($("status-text"), text);
  $("status-detail").textContent = detail;
  $("status").dataset.state = state;
  showDown(state === "away" && text !== status?.storage_fault);
}

/** Replicas have no line of their own here: they are on the page of models. */
function show() {
  const mean = shares(50);
  const listed = experts.filter(expert => !expert.replica_of);
  keep($("experts"), listed, ({ id }) => id, lineOf, (item, expert) => update(lines.get(item), expert, mean.get(expert.id)));
  $("more-experts").hidden = first.total <= listed.length;
  set($("more-experts").firstChild, `All ${count(first.total, "expert")}`);
}

function lineOf({ id }) {
  const line = {
    state: element("span", { className: "state" }),
    toggle: element("button", { type: "button", className: "small only-admin", onclick: () => toggle(id, line) }),
    detail: element("span", { className: "detail" }),
    dial: dial(),
    alignment: element("span", { className: "alignment" }),
  };
  line.item = element("li", { "--hue": hue(id) }, element("span", { className: "swatch", ariaHidden: "true" }), element("span", { className: "name", textContent: id }),
    line.state, line.toggle, line.detail, line.dial, line.alignment, template(id));
  lines.set(line.item, line);
  return line.item;
}

function update(line, expert, share) {
  const action = expert.state === "offline" ? "Bring online" : "Take offline";
  line.isOffline = expert.state === "offline";
  set(line.state, expert.state);
  line.state.className = `state ${expert.state}`;
  set(line.toggle, action);
  line.toggle.ariaLabel = `${action} ${expert.id}`;
  set(line.detail, detail(expert, share));
  set(line.alignment, turn(line.dial, expert.alignment));
}

async function toggle(id, line) {
  try {
    await post(`/mesh/experts/${encodeURIComponent(id)}/${line.isOffline ? "online" : "offline"}`);
    $("experts-failure").textContent = "";
  } catch (error) {
    $("experts-failure").textContent = error.message;
  }
  await refresh();
}

function detail(expert, share) {
  const parts = [];
  if (expert.reason) parts.push(expert.reason);
  if (expert.state === "loading") parts.push(`${percent(expert.progress)}${expert.reason ? "" : " loaded"}`);   // the reason says what is done
  if (expert.replica_count > 1) parts.push(replicated(expert));
  if (expert.audits) parts.push(audited(expert));
  if (share !== undefined) parts.push(`${percent(share)} of the last 50 tokens`);
  if (expert.model?.tokens_per_second > 0) parts.push(`${Math.round(expert.model.tokens_per_second).toLocaleString("en")}\u00a0tokens/s`);
  if (expert.model?.parameters) parts.push(`${(expert.model.parameters / 1e6).toFixed(1)}\u00a0M\u00a0parameters`);
  if (expert.model?.context_length) parts.push(`context\u00a0${expert.model.context_length}`);
  if (served(expert)) parts.push(served(expert));
  if (hostOf(expert)) parts.push(hostOf(expert));
  if (expert.device) parts.push(expert.gpu_layers > 0 ? `${gpuLayers(expert)} on ${expert.device}` : "CPU");
  if (expert.device_reason) parts.push(expert.device_reason);
  return parts.join(" · ");
}
