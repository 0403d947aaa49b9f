// Ways of choosing experts, judged on the answers that people rated. It takes the router seconds, so it runs on request.

import { get } from "../page/client.js";
import { element } from "../page/dom.js";
import { percent } from "../page/format.js";
import { table } from "../page/tables.js";
import { ask, failureLine, hint, section, withBars } from "./parts.js";

// Below these an estimate rests on too few answers, or leaves out too many. `mesh learn evaluate` warns at the same.
const leastEffective = 30;
const leastCoverage = 0.95;

export function evaluationSection() {
  const [failure, result] = [failureLine(), element("div", { id: "evaluation" })];
  const button = element("button", { type: "button", textContent: "Evaluate", onclick: () => ask(button, failure, () => evaluate(result)) });
  return section("evaluation", "Does it help?",
    hint("Estimates from past ratings how many answers people would like with and without learning. For admins."), element("div", { className: "row" }, button), failure, result);
}

/** Fills `result`, and returns what to announce. With a `period`, it compares the regression with and without the feedback of that time. */
export async function evaluate(result, period) {
  result.replaceChildren(hint("Evaluating…"));
  const query = period ? `?${new URLSearchParams({ all: true, ...period })}` : "";
  const found = await get(`/mesh/learning/evaluation${query}`).finally(() => result.replaceChildren());
  if (!found.as_answered) {
    result.append(hint("There is nothing to evaluate yet. This needs rated answers for which the mesh chose among several experts."));
    return result.textContent;
  }
  const ways = period ? [["With the period", found.regression], ["Without it", found.candidate]]
    : [["The mesh as it answered", found.as_answered], ["The gate alone", found.gate_alone], ["The regression", found.regression]];
  const rows = table("Estimated share of liked answers", ["Choice of experts", "Liked (95% interval)", "Effective ratings", "Coverage"],
    ways.map(([name, estimate]) => [name, ...cellsOf(estimate)]));
  withBars(rows, 1, ways.map(([, estimate]) => [estimate?.low ?? 0, estimate?.high ?? 0, "var(--accent)"]));
  const doubts = ways.filter(([, estimate]) => doubtOf(estimate)).map(([name, estimate]) => element("p", { className: "doubt", textContent: `${name}: ${doubtOf(estimate)}` }));
  result.append(rows, ...doubts);
  if (period) result.append(hint("Both estimates use the ratings of that period. If those are false, so is this comparison."));
  return "The estimates are shown.";
}

const cellsOf = estimate => !estimate ? ["–", "0", "–"]
  : [`${percent(estimate.liked)} (${percent(estimate.low)} to ${percent(estimate.high)})`, String(Math.floor(estimate.effective + 1e-6)), estimate.coverage.toFixed(2)];

function doubtOf(estimate) {
  if (!estimate) return "no rated answer was chosen this way.";
  if (estimate.effective + 1e-6 < leastEffective) return `fewer than ${leastEffective} effective ratings are too few to judge it.`;
  return estimate.coverage < leastCoverage ? `the coverage is below ${leastCoverage}, too low to judge it. It often chooses experts that nobody rated on such questions.` : "";
}
