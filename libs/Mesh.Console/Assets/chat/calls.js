// The functions that an answer calls: name and arguments, and under each the place for what it returned.

import { $, element, isComposing } from "../page/dom.js";
import { stepsOf } from "../tools/steps.js";
import { layOut } from "./arguments.js";
import { goOn } from "./session.js";
import { keepTyped, typedIn } from "./typed.js";

/** The calls of a message, and what draws them again when they have grown and when they are whole. `steps` has those that the router runs. */
export function callsOf(message) {
  const shown = [];
  const list = element("div");
  const send = element("div", { className: "row result", hidden: true }, element("button", { type: "submit", className: "primary", textContent: "Continue" }),
    element("span", { className: "hint", textContent: "The model reads the results and continues its answer." }));
  const form = element("form", { className: "calls", hidden: true }, list, send);
  const steps = stepsOf(message, () => form.requestSubmit());

  const draw = () => {
    steps.draw();
    const calls = message.calls ?? [];
    form.hidden = calls.length === 0;
    calls.forEach((call, i) => {
      if (!shown[i]) {
        shown[i] = { text: element("pre"), result: element("div") };
        list.append(folded(`Calls ${call.name}`, shown[i].text), shown[i].result);
      }
      shown[i].text.textContent = layOut(call.arguments);
    });
  };
  const finish = () => {
    draw();
    if (message.finish !== "tool_calls") return;   // it was cut off inside of a call
    message.calls.forEach((call, i) => shown[i].result.replaceChildren(call.result === undefined
      ? field(message, i, form) : folded(`Result of ${call.name}`, element("pre", { textContent: call.result }))));
    send.hidden = message.calls.every(call => call.result !== undefined);
  };
  form.addEventListener("submit", event => {
    event.preventDefault();
    if (steps.next()) return steps.ask();
    goOn(message, [...form.querySelectorAll("textarea")].map(area => area.value), steps.decisions);
    $("question").focus();
  });
  return { form, steps: steps.list, draw, finish };
}

const folded = (title, content) => element("details", {}, element("summary", { textContent: title }), content);

function field(message, i, form) {
  const area = element("textarea", { value: typedIn(message, `result${i}`) ?? "", rows: 1, required: true, spellcheck: false });
  area.addEventListener("input", () => keepTyped(message, `result${i}`, area.value));
  area.addEventListener("keydown", event => {
    if (event.key === "Enter" && !event.shiftKey && !isComposing(event)) { event.preventDefault(); form.requestSubmit(); }
  });
  return element("label", { className: "result" }, `Result of ${message.calls[i].name}`, area);
}
