// The lines between the home and the others. A full row has an even number of cards, so the trunk passes through the gap in its middle.

import { keep } from "../governance/render.js";
import { shape } from "../page/dom.js";

const drop = 26, radius = 10;   // px: how far above a row its line runs, and how round a corner is

export const wires = shape("svg", { class: "wires", "aria-hidden": "true" });

/** Every request passes the home: it comes in on one wire, and goes out on others. */
export function drawWires(apps, home, cards, flows) {
  const [source, hub] = [boxOf(apps), boxOf(home)];
  const toApps = source.bottom <= hub.top ? `M${hub.x} ${hub.top}V${source.bottom}` : `M${hub.left} ${source.y}H${source.right}`;
  const ends = [
    { id: home.dataset.id, d: toApps },
    ...cards.map(card => ({ id: card.dataset.id, d: route(hub, boxOf(card)), isAway: card.dataset.state === "away" }))];
  const layer = (kind, some) => some.map(end => ({ ...end, kind }));
  const paths = [
    ...layer("absent", ends.filter(end => end.isAway)),
    ...layer("present", ends.filter(end => !end.isAway)),
    ...layer("out", ends.slice(1).filter(({ id }) => flows.some(({ to }) => to === id))),
    ...layer("in", ends.filter(({ id }) => flows.some(({ from }) => from === id)))];
  keep(wires, paths, ({ kind, id }) => `${kind} ${id}`, ({ kind }) => shape("path", { class: kind }), (path, { d }) => {
    if (path.getAttribute("d") !== d) path.setAttribute("d", d);
  });
  for (const animation of wires.getAnimations({ subtree: true })) animation.startTime = 0;   // dots on a shared line stay in step
}

function boxOf(node) {
  const [box, frame] = [node.getBoundingClientRect(), wires.getBoundingClientRect()];
  const [left, top] = [box.left - frame.left, box.top - frame.top];
  return { left, top, right: left + box.width, bottom: top + box.height, x: left + box.width / 2, y: top + box.height / 2 };
}

function route(hub, card) {
  const [start, y, turn] = [`M${hub.x} ${hub.bottom}`, card.top - drop, Math.sign(card.x - hub.x) * radius];
  return Math.abs(card.x - hub.x) < 2 * radius ? `${start}V${card.top}`
    : `${start}V${y - radius}q0 ${radius} ${turn} ${radius}H${card.x - turn}q${turn} 0 ${turn} ${radius}V${card.top}`;
}
