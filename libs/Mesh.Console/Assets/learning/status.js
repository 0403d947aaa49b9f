// What feedback changed: for each expert, and as questions that moved.

import { fill } from "../governance/render.js";
import { colour } from "../page/colours.js";
import { $, element } from "../page/dom.js";
import { count } from "../page/format.js";
import { facts, table } from "../page/tables.js";
import { hint, section, withBars } from "./parts.js";

const number = value => value.toLocaleString("en");
const signed = nats => nats.toLocaleString("en", { signDisplay: "exceptZero", minimumFractionDigits: 2, maximumFractionDigits: 2 });

export const changesSection = () => section("learned", "What feedback changed", element("div", { id: "learned" }));

export const stateSection = () => section("learning-state", "State", element("div", { id: "learning-state" }));

export function showStatus(status) {
  const { lessons, idle, experts, moves, replayed } = status;
  fill($("learned"), [lessons === 0, idle, experts, moves, replayed], () => [
    idle && element("p", { className: "doubt", textContent: `${idle} Feedback is saved but does not affect answers now.` }),
    ...lessons === 0 ? howToBegin() : experts.length === 0 ? [hint("Nothing: all feedback is ignored by a vote.")] : changes(status),
  ]);
  fill($("learning-state"), status, () => [facts({
    Method: status.method.replace("_", " with "),
    Member: status.member,
    Ratings: number(lessons),
    "Users who rated": number(status.people),
    ...status.ignored > 0 && { "Ratings ignored by a vote": number(status.ignored) },
    ...status.waiting > 0 && { "Ratings queued for the swarm": number(status.waiting) },
    "Answers since this router started": number(status.answers),
    "Answers where learning changed the top expert": number(status.changed),
  })]);
}

const howToBegin = () => [
  element("p", {}, "No feedback yet. Ask something in the ", element("a", { href: "#chat", textContent: "chat" }), " and rate the answer."),
  hint("The mesh then prefers the experts whose answers to similar questions were liked. Programs send feedback to ", element("code", { textContent: "POST /mesh/feedback" }), "."),
];

const mostExperts = 50;   // of a larger mesh, those with the most ratings are listed

function changes({ experts: all, moves, replayed }) {
  const experts = all.length <= mostExperts ? all : all.toSorted((a, b) => b.up + b.down - a.up - a.down).slice(0, mostExperts);
  const rows = table("Ratings and leads of each expert", ["Expert", "Liked", "Disliked", "Bonus", "Leads by the gate alone", "Leads now"],
    experts.map(each => [each.expert, number(each.up), number(each.down), signed(each.bonus), number(each.led_by_gate), number(each.led_now)]));
  if (experts !== all) rows.createTFoot().insertRow().append(element("td", { colSpan: 6, textContent: `And ${count(all.length - mostExperts, "more expert")}.` }));
  if (replayed === 0) return [rows, hint("Each rated answer came from one expert alone, so there are no leads to compare yet.")];
  withBars(rows, 4, experts.map(each => [0, each.led_by_gate / replayed, "var(--edge)"]));
  withBars(rows, 5, experts.map(each => [0, each.led_now / replayed, colour(each.expert)]));
  return [
    rows,
    hint(`Leads count the newest ${count(replayed, "rated question")}. The bonus is what feedback adds to the gate's score on them, on average, in nats.`),
    element("h4", { textContent: "Questions that moved" }),
    moves.length === 0 ? hint("None. Each goes to the expert that the gate alone chooses.") : element("ul", {}, ...moves.map(({ from, to, questions }) =>
      element("li", {}, `${count(questions, "question")} from `, element("strong", { textContent: from }), " to ", element("strong", { textContent: to })))),
  ];
}
