// What went wrong, and the causes of waiting, each with its cure.

import { typed } from "../governance/commands.js";
import { hint } from "../learning/parts.js";
import { element } from "../page/dom.js";
import { time } from "./words.js";

const kinds = { failure: "Failed", takeover: "Taken over", absence: "Away", busy_processor: "Busy", alone: "Alone" };

const troubleOf = ({ kind, text, advice }) => element("li", {},
  element("strong", { textContent: kinds[kind] ?? "Trouble" }),
  element("div", {}, element("p", { textContent: text }), element("p", { textContent: advice })));

export const causesOf = ({ causes, troubles = [] }) => causes.length + troubles.length === 0 ? hint("No avoidable waiting was found.")
  : element("ol", { className: "causes" }, ...troubles.map(troubleOf), ...causes.map(({ text, lost_seconds, cure }) => element("li", {},
    element("strong", { textContent: `${time(lost_seconds)} lost` }),
    element("div", {},
      element("p", { textContent: text }),
      element("p", {}, element("b", { textContent: cure.done ? "It has stopped. If it comes back: " : "Cure: " }), cure.text),
      cure.change && hint(`In a replay, a request takes ${time(cure.change.replay.after)} instead of ${time(cure.change.replay.before)}.`),
      cure.change && element("p", {}, typed(cure.change.command))))));
