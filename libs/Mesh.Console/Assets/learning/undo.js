// Undo by governance: judge a period on past ratings, then carry it to the form of a proposal.

import { command, typed } from "../governance/commands.js";
import { offer } from "../governance/propose.js";
import { element } from "../page/dom.js";
import { evaluate } from "./evaluation.js";
import { ask, failureLine, hint, section } from "./parts.js";

const minute = 60_000;

/** As a field of type datetime-local has it. */
const local = time => new Date(time - new Date(time).getTimezoneOffset() * minute).toISOString().slice(0, 16);

export function undoSection() {
  const field = () => element("input", { type: "datetime-local", max: "9999-12-31T00:00" });
  const [from, until] = [Object.assign(field(), { required: true }), field()];
  const [failure, result] = [failureLine(), element("div", { id: "undo-evaluation" })];
  const [judge, propose] = ["Evaluate the period", "Propose it…"].map(textContent => element("button", { textContent }));
  const onsubmit = event => {
    event.preventDefault();
    const end = until.value || local(Date.now() + minute);   // the minute that has begun is part of it
    ask(event.submitter ?? judge, failure, () => {
      if (end <= from.value) throw new Error("The period must end after it begins.");
      if (event.submitter !== propose) return evaluate(result, { since: new Date(from.value).toISOString(), until: new Date(end).toISOString() });
      offer("ignore_feedback", { from: from.value, until: end });
      return "The proposal is filled in. Give a reason.";
    });
  };
  return section("undo", "Undo by a vote",
    hint("Members can vote to ignore all feedback from a period. It stays stored, and another vote can restore it."),
    element("form", { onsubmit, oninput: () => result.replaceChildren() },
      element("label", {}, "Ignore since ", from), element("label", {}, "Up to (empty means now) ", until), element("div", { className: "row" }, judge, propose)),
    failure, result, hint("To stop learning altogether: ", typed(command("propose", "learning", "--method", "off", "--reason", "..."))));
}
