// The checks: what they say of a proposal, and the sets that members have added.

import { $, element } from "../page/dom.js";
import { speed } from "../page/format.js";
import { table } from "../page/tables.js";
import { command, typed } from "./commands.js";
import { fill } from "./render.js";
import { state } from "./state.js";
import { date } from "./time.js";

const faults = new Map([["loss", "clear loss"], ["broken", "does not run"], ["unavailable", "not checked"]]);

/** Why a proposal did not pass its checks, in a few words; undefined if it did, or has no result yet. */
export const faultOf = checks => faults.get(checks?.status);

export function startChecks() {
  $("add-checks").append(typed(command("checks", "add", "FILE")));
  document.addEventListener("governance", () => {
    const sets = state.checks?.sets ?? [];
    $("no-checks").hidden = state.checks?.sets.length !== 0;
    fill($("check-sets"), sets, () => [sets.length > 0 && table("Sets of checks", ["Set", "Questions", "Added by", "When"],
      sets.map(({ name, questions, member, added }) => [name, questions, member, date(added)]))]);
  });
}

/** `acceptsLoss` is what the proposer signed. */
export function showChecks(node, { status, outcome, checks }, acceptsLoss) {
  const fault = faultOf(checks), isPending = ["open", "approved"].includes(status);
  const note = (className, textContent) => element("p", { className, textContent });
  fill(node, [status, outcome, checks, acceptsLoss], () => [
    checks?.status === "running" && element("progress", { ariaLabel: "The checks are running" }),
    // The outcome of a proposal that has ended begins with the same sentences.
    checks && !outcome?.includes(checks.summary)
      && note(`verdict ${fault ? "fail" : checks.status === "passed" ? "pass" : ""}`, checks.models?.length ? checks.summary : `Checks: ${checks.summary}`),
    ...(checks?.models ?? []).flatMap(model => [scores(model), worse(model, status === "open" && Boolean(fault))]),
    acceptsLoss ? note("warning", "This proposal accepts a loss: the checks cannot stop it.")
      : fault && isPending ? note("warning", "Unless it passes the checks, it will not take effect, even if it is approved.")
      : fault && status === "failed" && note("hint", "In the form on this page, --accept-loss is “Accept a loss”."),
  ]);
}

const sum = (scores, field) => scores.reduce((all, score) => all + score[field], 0);

function scores({ model, scores, total, speed_before: before, speed_after: after }) {
  const row = (name, score) => [
    `Right answers, ${name}`, `${score.before} of ${score.questions}`, `${score.after} of ${score.questions}${score.is_loss ? ", a clear loss" : ""}`];
  // The total leaves out a set of which the model knows too little.
  const isOfAll = scores.length > 1 && sum(scores, "questions") === total.questions;
  const made = table(`Checks of ${model}`, ["Measure", "Before", "After"], [
    ...scores.map(score => row(score.set, score)), ...(isOfAll ? [row("all sets", total)] : []),
    ["Speed", speed(before) || "–", speed(after) || "–"],
  ]);
  made.caption.className = "";   // several models may be compared
  return made;
}

function worse({ worse, scores }, open) {
  const line = (name, text) => element("p", {}, element("strong", { textContent: `${name}: ` }), text || "(empty)");
  return worse.length > 0 && element("details", { open },
    element("summary", { textContent: `Answers that got worse (${worse.length} of ${sum(scores, "lost")})` }),
    element("ul", { className: "worse" }, ...worse.map(({ question, accept, before, after }) =>
      element("li", {}, line("Question", question), line("Accepted", accept.join(", ")), line("Before", before), line("After", after)))));
}
