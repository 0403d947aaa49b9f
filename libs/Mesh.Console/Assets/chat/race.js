// How a race of thoughts went.

import { element } from "../page/dom.js";
import { count } from "../page/format.js";

const statuses = {
  ended: "Ended its reasoning", thinking: "Still reasoning", cut_off: "Cut off", no_reasoning: "Did not reason", failed: "Failed",
  yielded: "Gave its machine up",
};

/** Nothing for an answer without a race. */
export function raceOf({ race }) {
  if (!Array.isArray(race?.samples)) return [];
  const { outcome, reason, samples } = race;
  if (outcome === "alone") return [element("p", { className: "hint race", textContent: `No race. ${reason}` })];
  const summary = outcome === "won" ? `The first of ${count(samples.length, "sample")} to end its reasoning gave this answer.`
    : "No sample won the race, so the first one answered.";
  const head = element("tr", {}, ...["Replica", "Tokens", "State"].map(name => element("th", { scope: "col", textContent: name })));
  return [element("details", { className: "consensus race" },
    element("summary", { textContent: summary }), element("table", {}, element("thead", {}, head), element("tbody", {}, ...samples.map(rowOf))))];
}

const rowOf = ({ replicas, status, tokens, chosen }) => element("tr", {},
  element("th", { scope: "row", textContent: `${replicas.join(", ")}${chosen ? " (shown)" : ""}` }),
  element("td", { textContent: tokens }),
  element("td", { textContent: Object.hasOwn(statuses, status) ? statuses[status] : status }));
