// The mesh's own computers and those that joined, a row each, and the invitations that still let one in.

import { layersOf, paused, stageFacts } from "../experts/chain.js";
import { audited, isAvailable } from "../experts/experts.js";
import { fill, keep } from "../governance/render.js";
import { countdown } from "../governance/time.js";
import { hostOf } from "../map/hosts.js";
import { $, element, set } from "../page/dom.js";
import { bytes, count, percent, speed } from "../page/format.js";
import { askToRevoke, askToWithdraw } from "./revoke.js";

const facts = { hardware: "Hardware", speed: "Speed", load: "Sessions", share: "Share", gave: "Gave", took: "Took" };
const mostModels = 4, mostInvitations = 20;
const whose = own => own ? "trusted" : "untrusted";

/** `gateways` has those of each machine that joined, as far as governance has answered. */
export function showMachines(machines, gateways) {
  keep($("joined-machines"), machines, ({ kind, name }) => `${kind}:${name}`, rowOf, (row, machine) => update(row, machine, gateways), $("machines-title"));
  $("joined").hidden = machines.length === 0;
}

/** Goes to a machine's row, which is marked while it has the focus. */
export function point(id) {
  const row = [...$("joined-machines").children].find(({ dataset }) => dataset.id === id);
  row?.focus({ preventScroll: true });
  row?.scrollIntoView({ block: "center" });
}

const small = className => element("div", { className: `hint ${className}` });

const rowOf = ({ name, kind }) => element("tr", { tabIndex: -1 },
  element("th", { scope: "row" }, element("div", { className: "name" }), small("whose")),
  element("td", { className: "condition" }, element("span", { className: "state" }), small("why"), small("gateways")),
  element("td", { className: "hosts" }, element("div"),
    element("details", {}, element("summary", { className: "hint" }), element("div"))),
  ...Object.entries(facts).map(([className, label]) => element("td", { className, "data-label": label }, element("div"), small("more"))),
  element("td", { className: "acts" }, kind !== "joined" ? null
    : element("button", { type: "button", className: "small", textContent: "Revoke", ariaLabel: `Revoke ${name}`, onclick: () => askToRevoke(name) })));

function update(row, machine, gateways) {
  const part = selector => row.querySelector(selector);
  const isJoined = machine.kind === "joined";
  const dialled = isJoined && machine.state !== "away" && gateways.get(machine.name) || [];
  set(part(".name"), hostOf(machine));
  set(part(".whose"), isJoined ? whose(machine.trust === "own") : machine.trust === "own" ? "runs the mesh" : "runs the mesh, untrusted");
  set(part(".state"), machine.state);
  part(".state").className = `state ${machine.state}`;
  set(part(".why"), machine.rest ?? "");
  set(part(".gateways"), dialled.length > 0 ? `via ${dialled.join(", ")}` : "");
  const stages = machine.stages ?? [];
  const models = [
    ...stages.map(({ name, state, pause, stage }) => ({ id: name, state, told: [layersOf(stage), stageFacts(stage), paused(pause)].filter(Boolean).join(" · ") })),
    ...machine.models.filter(model => !stages.some(({ id }) => id === model.id)).map(model => ({ id: model.name, state: model.state, told: toldOf(model, machine) }))];
  const [first, rest, unlisted] = [models.slice(0, mostModels), models.slice(mostModels), machine.model_count - machine.models.length];
  fill(part(".hosts > div"), [first, machine.state], () => first.length === 0 ? ["–"] : first.map(model => lineOf(model, machine)));
  part("details").hidden = rest.length === 0;
  set(part("summary"), rest.length === 0 ? "" : `${(rest.length + unlisted).toLocaleString("en")} more`);
  fill(part("details > div"), [rest, unlisted, machine.state], () => [
    ...rest.map(model => lineOf(model, machine)), unlisted > 0 && element("a", { href: `#models/${encodeURIComponent(hostOf(machine))}`, textContent: "All its models" })]);
  for (const [fact, [main, more]] of Object.entries(factsOf(machine))) {
    set(part(`.${fact} div`), main || "–");
    set(part(`.${fact} .more`), more || "");
  }
  part(".share").style.setProperty("--share", `${machine.share * 100}%`);
}

/** A model's state is said only where it is not its machine's. */
const lineOf = ({ id, state, told }, machine) => element("div", {},
  id, ...state === machine.state ? [] : [" ", element("span", { className: `state ${state}`, textContent: state })],
  told ? element("span", { className: "hint", textContent: ` ${told}` }) : null);

const toldOf = (model, machine) => [
  model.replica_of && `replica of ${model.replica_of}`, model.only_by_name, !isAvailable(model) && !["away", "resting"].includes(model.state) && model.reason,
  model.state === "loading" && percent(model.progress), machine.model_count > 1 && speed(model.tokens_per_second), audited(model),
].filter(Boolean).join(" · ");

const usageOf = usage => usage ? [count(usage.requests, "request"), count(usage.tokens, "token")] : [];

function factsOf({ hardware, tokens_per_second: writing, prompt_tokens_per_second: reading, sessions, tokens, share, gave, took }) {
  return {
    hardware: !hardware ? [] : [
      `${count(hardware.cores, "core")}, ${bytes(hardware.memory_bytes)}`,
      [hardware.cpu, ...hardware.gpus.map(gpu => `${gpu.name}, ${bytes(gpu.memory_bytes)}`)].filter(Boolean).join("\n")],
    speed: [speed(writing), reading > 0 && `prompt ${speed(reading)}`],
    load: [sessions.toLocaleString("en")],
    share: [tokens > 0 && (share < 0.001 ? "<0.1%" : percent(share)), tokens > 0 && count(tokens, "token")],
    gave: usageOf(gave),
    took: usageOf(took),
  };
}

export function showInvitations(invitations) {
  const valid = invitations.filter(({ used }) => !used);
  const listed = valid.slice(-mostInvitations);   // those that last longest, so a new one is usually among them
  fill($("invitations"), [listed, valid.length], () => valid.length === 0 ? [] : [
    element("h4", { textContent: "Invited" }),
    element("ul", {}, ...listed.map(({ machine, member, expires, own }) =>
      element("li", {}, element("strong", { textContent: machine }), ` by ${member}, ${whose(own)} · `, countdown(expires), " ",
        element("button", {
          type: "button", className: "small", textContent: "Withdraw", ariaLabel: `Withdraw the invitation of ${machine}`, onclick: () => askToWithdraw(machine),
        })))),
    valid.length > listed.length && element("p", { className: "hint", textContent: `And ${(valid.length - listed.length).toLocaleString("en")} more.` }),
  ]);
}
