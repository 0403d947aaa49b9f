// How the members of a consensus voted.

import { element } from "../page/dom.js";
import { percent } from "../page/format.js";

/** Nothing for an answer without a vote. It is open where there is doubt. */
export function consensusOf({ consensus }) {
  if (!Array.isArray(consensus?.members)) return [];
  const { outcome, members, escalation } = consensus;
  const head = element("tr", {}, ...["Member", "Weight", "Result"].map(name => element("th", { scope: "col", textContent: name })));
  const rows = [...members.map(member => rowOf(member, member.weight)), ...(escalation ? [rowOf(escalation, "decides")] : [])];
  return [element("details", { className: outcome === "disagreed" ? "consensus doubt" : "consensus", open: outcome === "disagreed" },
    element("summary", { textContent: summaryOf(consensus) }), element("table", {}, element("thead", {}, head), element("tbody", {}, ...rows)))];
}

function summaryOf({ outcome, agreement, model, members }) {
  if (outcome === "escalated") return `The members disagreed, so ${model} answered.`;
  if (outcome === "not_compared") return `No results were compared. ${model} answered.`;
  const answered = members.filter(({ status }) => status === "answered").length;
  return `Agreement ${percent(agreement)}: ${Math.round(agreement * answered)} of ${answered} answers gave this result.`;
}

function rowOf({ model, status, result, error, chosen }, weight) {
  const missing = status === "failed" ? `Failed: ${error}` : status === "stopped" ? "Not needed" : "Nothing to compare";
  return element("tr", {},
    element("th", { scope: "row", textContent: chosen ? `${model} (shown)` : model }),
    element("td", { textContent: weight }),
    element("td", {}, result === null ? missing : element("code", { textContent: result })));
}
