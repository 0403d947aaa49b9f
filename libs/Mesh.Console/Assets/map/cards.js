// One machine in the picture: its name, its memory and its models.

import { layersOf } from "../experts/chain.js";
import { fill } from "../governance/render.js";
import { element, set, shape } from "../page/dom.js";
import { bytes, count, percent } from "../page/format.js";

const outlines = {
  home: "M3 11l9-8 9 8M5 10v10h5v-6h4v6h5V10",
  machine: "M3 4h18v12H3zM8 20h8M12 16v4",
  server: "M3 4h18v7H3zM3 13h18v7H3zM7 7.5h.1M7 16.5h.1",
  rest: "M4 4h6v6H4zM14 4h6v6h-6zM4 14h6v6H4zM14 14h6v6h-6z",
};
const span = (className, textContent = "") => element("span", { className, textContent });
const sum = numbers => numbers.reduce((all, one) => all + one, 0);

export const nameOf = node => node.states ? count(sum(Object.values(node.states)), "other") : node.host_name;

export function cardOf(node, isHome, choose) {
  const icon = shape("svg", { viewBox: "0 0 24 24", class: "icon", "aria-hidden": "true" });
  icon.append(shape("path", { d: outlines[isHome ? "home" : node.kind] ?? outlines.machine }));
  const role = isHome ? "home" : node.kind === "server" ? "server" : "";
  return element("div", { className: "node", "data-kind": node.kind, "data-role": role, onclick: () => choose(node) },
    element("button", { type: "button" }, icon, span("host")),
    element("div", { className: "doing" }, span("standing"), span("work")),
    element("div", { className: "why" }), element("div", { className: "gauges" }), element("ul"));
}

export function updateCard(card, node, flows, isBusy) {
  const part = selector => card.querySelector(selector);
  const name = nameOf(node);
  const requests = sum(flows.filter(({ to }) => to === node.id).map(({ running, ended }) => running || ended));
  const asks = card.dataset.role !== "home" && flows.some(({ from }) => from === node.id);
  card.dataset.state = node.state;
  card.classList.toggle("busy", requests > 0);
  card.classList.toggle("asks", asks);
  set(part(".host"), name);
  Object.assign(part("button"), { title: name, ariaLabel: `Find ${name} in the ${node.kind === "server" ? "list of models" : "table"}` });
  set(part(".standing"), node.states ? "together" : [card.dataset.role, node.state].filter(Boolean).join(" · "));
  set(part(".work"), requests > 0 ? count(requests, "request") : asks ? "asking" : "");
  set(part(".why"), node.rest ?? "");
  const isAway = node.state === "away";
  fill(part(".gauges"), [node.memory, node.gpu_memory, isAway], () => [gauge("RAM", node.memory, isAway), gauge("GPU", node.gpu_memory, isAway)]);
  const lines = node.states ? Object.entries(node.states).map(([state, number]) => [state, state, number.toLocaleString("en"), false])
    : node.models.map(model => [model.name, model.state, noteOf(model), isBusy(model.id)]);
  const more = node.model_count - node.models.length;
  fill(part("ul"), [lines, more], () => [...lines.map(lineOf), more > 0 && element("li", {}, span("aside", count(more, "more model")))]);
}

const noteOf = ({ stage, state, progress }) =>
  stage ? layersOf(stage) : state === "loading" && progress > 0 ? `loading ${percent(progress)}` : state;

const lineOf = ([name, state, note, isBusy]) =>
  element("li", { className: isBusy ? "busy" : "", "data-state": state, title: `${name}: ${state}` }, span("what", name), span("aside", note));

function gauge(label, memory, isAway) {
  if (!memory) return null;
  const { used_bytes: used, total_bytes: total } = memory;
  const share = used > 0 ? Math.min(100, Math.max(1.5, 100 * used / total)) : 0;
  return element("div", { className: "gauge", "--used": `${share}%`, title: "What the mesh's models take" },
    span("aside", label), span("", isAway ? bytes(total) : `${used > 0 ? bytes(used) : 0} of ${bytes(total)}`));
}
