// One request: a line with a bar of its time, which opens to its numbers and causes.

import { hint } from "../learning/parts.js";
import { get } from "../page/client.js";
import { element } from "../page/dom.js";
import { facts } from "../page/tables.js";
import { causesOf } from "./causes.js";
import { machinesOf, notesOf, number, phases, secondsIn, secondsOf, time, when } from "./words.js";

/** The list sets `--longest`, in seconds. */
export function rowOf(record) {
  const parts = Object.entries(phases).map(([phase, name]) => ({ phase, name, seconds: secondsIn(record, phase) }))
    .filter(({ phase, seconds }) => !["away", "tool"].includes(phase) || seconds > 0);
  const label = parts.map(({ name, seconds }) => `${name} ${time(seconds)}`).join(", ");
  const bar = element("span", { className: "time-bar", role: "img", ariaLabel: label, title: label },
    ...parts.map(({ phase, seconds }) => element("span", { "data-phase": phase, "--seconds": seconds })));
  const tokens = `${number(record.prompt_tokens)} in, ${number(record.completion_tokens)} out`;
  const line = [when(record.at), record.key, machinesOf(record), tokens, ...notesOf(record)].filter(Boolean).join(" · ");
  const causes = element("div");
  const ontoggle = async ({ target }) => target.open && causes.replaceChildren(
    await get(`/mesh/why?id=${record.number}`).then(causesOf, error => hint(error.message)));
  return element("li", {}, element("details", { ontoggle },
    element("summary", {}, element("strong", { textContent: record.model }), bar, element("span", { textContent: time(secondsOf(record)) }),
      element("span", { className: "hint", textContent: line })),
    facts({
      ...Object.fromEntries(parts.map(({ name, seconds }) => [name, time(seconds)])),
      "Cached tokens": number(record.cached_tokens), "Thinking tokens": number(record.reasoning_tokens), Id: record.id,
    }), ...(record.why ?? []).map(reason => hint(reason)), causes));
}
