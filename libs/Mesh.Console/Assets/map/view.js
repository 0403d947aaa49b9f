// The mesh as a picture: the home on top, the other machines under it, and the requests that move between them.

import { get } from "../governance/api.js";
import { keep } from "../governance/render.js";
import { $, element, set } from "../page/dom.js";
import { page, whileShown } from "../page/pages.js";
import { cardOf, nameOf, updateCard } from "./cards.js";
import { showChains } from "./chains.js";
import { traffic } from "./traffic.js";
import { drawWires, wires } from "./wires.js";

const pause = 400, retry = 2000, timeout = 15_000;   // ms. The router holds an answer back until a request begins or ends.
const maxTold = 3;
const part = (className, tag = "div") => element(tag, { className });
const apps = element("div", { className: "apps", textContent: "Apps" });
const [home, others, chains, told] = [part("home"), part("others"), part("chains"), part("hint told", "p")];
const picture = element("div", { className: "picture" }, wires, apps, home, others);
const live = traffic(draw);
let map = null, after = "", isStale = false, choose = null, asking = null;

/** `onChosen` gets the id of a machine, or "" for all of them. */
export function startMap(onChosen) {
  choose = ({ id, kind, host_name: host }) => {
    if (kind === "server") location.hash = `models/${encodeURIComponent(host)}`;
    else onChosen(kind === "rest" || kind === "router" ? "" : id);
  };
  $("map").append(element("div", { className: "head" }, element("h3", { id: "map-title", textContent: "The mesh" }), told), picture, chains);
  new ResizeObserver(() => requestAnimationFrame(draw)).observe(picture);
  const leave = () => {
    if (isShown()) return;
    asking?.abort();
    after = "";   // what happens meanwhile is not live on return
    live.hear(null);
  };
  addEventListener("hashchange", leave);
  document.addEventListener("visibilitychange", leave);
  whileShown("machines", look);
}

const isShown = () => page() === "machines" && !document.hidden;

async function look() {
  asking = new AbortController();
  try {
    const signal = AbortSignal.any([asking.signal, AbortSignal.timeout(timeout)]);
    map = await get(`/mesh/map?wake=false&after=${after}`, signal);
    [after, isStale] = [map.revision, false];
  } catch {
    if (asking.signal.aborted) return 0;
    [after, isStale] = ["", true];   // the page's alert says why
  }
  live.hear(isStale ? null : map);
  draw();
  return isStale ? retry : pause;
}

function draw() {
  if (!map || !isShown()) return;
  const nodes = new Map(map.nodes.map(node => [node.id, node]));
  const flows = live.flows().filter(({ from, to }) => nodes.has(from) && nodes.has(to));
  $("map").hidden = false;
  $("map").classList.toggle("stale", isStale);
  others.classList.toggle("many", map.nodes.length > 5);
  for (const [list, shown] of [[home, map.nodes.slice(0, 1)], [others, map.nodes.slice(1)]])
    keep(list, shown, ({ id }) => id, node => cardOf(node, list === home, choose),
      (card, node) => updateCard(card, node, flows, live.isBusy), $("machines-title"));
  apps.classList.toggle("asks", flows.some(({ from }) => from === map.nodes[0].id));
  showChains(chains, map.chains, live.isBusy);
  set(told, isStale ? "The router does not answer. This is the last known state." : inWords(flows, id => nameOf(nodes.get(id))));
  drawWires(apps, home.firstChild, [...others.children], flows);
}

function inWords(flows, name) {
  const some = (parts, comma) => parts.slice(0, maxTold).join(comma) + (parts.length > maxTold ? ` and ${parts.length - maxTold} more` : "");
  const targets = origin => flows.filter(({ from }) => from === origin).map(({ to }) => name(to));
  const source = id => id === map.nodes[0].id ? "apps" : name(id);
  const ways = [...new Set(flows.map(({ from }) => from))].map(from => `from ${source(from)} to ${some(targets(from), ", ")}`);
  return ways.length === 0 ? "No requests now." : `Requests ${some(ways, "; ")}.`;
}
