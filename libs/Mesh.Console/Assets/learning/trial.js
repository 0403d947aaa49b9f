// Try a question: the experts' weights without and with feedback, side by side.

import { post } from "../page/client.js";
import { colour } from "../page/colours.js";
import { element } from "../page/dom.js";
import { percent } from "../page/format.js";
import { table } from "../page/tables.js";
import { ask, failureLine, hint, section, withBars } from "./parts.js";

export function trialSection() {
  const question = element("input", { required: true, maxLength: 4000, autocomplete: "off", placeholder: "What is 17 + 25?" });
  const button = element("button", { className: "primary", textContent: "Compare" });
  const [failure, result] = [failureLine(), element("div", { id: "trial" })];
  const onsubmit = event => {
    event.preventDefault();
    ask(button, failure, () => compare(question.value, result));
  };
  return section("trial", "Try a question", element("form", { onsubmit }, element("label", {}, "Question to try ", question), button), failure, result);
}

async function compare(content, result) {
  result.replaceChildren();
  // One after the other: a router may take one request at a time.
  const before = await weightsOf(content, false);
  const after = await weightsOf(content, true);
  const experts = [...new Set([...after.keys(), ...before.keys()])];
  const [[from], [to]] = [before.keys(), after.keys()];
  const told = from === to ? `${to} leads with and without feedback.` : `Feedback moves the lead from ${from} to ${to}.`;
  const rows = table("Weights without and with feedback", ["Expert", "Without feedback", "With feedback"],
    experts.map(expert => [expert, ...[before, after].map(weights => percent(weights.get(expert) ?? 0))]));
  withBars(rows, 1, experts.map(expert => [0, before.get(expert) ?? 0, "var(--edge)"]));
  withBars(rows, 2, experts.map(expert => [0, after.get(expert) ?? 0, colour(expert)]));
  result.append(element("p", { textContent: told }), rows, hint("These are the weights for the first token. Real answers sometimes try an expert that has few ratings."));
  return told;
}

/** Expert -> weight, highest first. */
async function weightsOf(content, learning) {
  const { experts } = await (await post("/mesh/select", { messages: [{ role: "user", content }], mesh: { learning } })).json();
  return new Map(experts.map(({ expert, weight }) => [expert, weight]));
}
