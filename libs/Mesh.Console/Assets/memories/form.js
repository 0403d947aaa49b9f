// The form that adds a memory or changes one.

import { attempt } from "../governance/act.js";
import { failureLine, hint } from "../learning/parts.js";
import { call, post } from "../page/client.js";
import { element, isComposing } from "../page/dom.js";

/** One that is already gone counts as deleted. */
export const remove = id => call(`/mesh/memories/${encodeURIComponent(id)}`, { method: "DELETE" })
  .catch(error => { if (error.code !== "memory_not_found") throw error; });

/** `saved` gets a text about the outcome. With `old`, the form replaces that memory, and `cancel` closes it. */
export function memoryForm(saved, old = null, cancel = null) {
  const field = (value, maxLength) => element("textarea", { value: value ?? "", rows: 1, required: true, maxLength });
  const question = field(old?.question, 2000), correction = field(old?.correction, 4000), failure = failureLine();
  const button = element("button", { className: "primary", textContent: old ? "Save memory" : "Add memory" });
  const form = element("form", { className: "memory-form" },
    element("label", {}, "When someone asks", question), element("label", {}, "What the mesh should know", correction),
    old?.shared ? hint("A changed memory is no longer shared.") : null, failure,
    element("div", { className: "row" }, button, old && element("button", { type: "button", textContent: "Cancel", onclick: cancel })));
  form.addEventListener("keydown", event => { if (event.key === "Escape" && !isComposing(event)) cancel?.(); });
  form.addEventListener("submit", event => {
    event.preventDefault();
    if (question.value === old?.question && correction.value === old.correction) cancel();
    else attempt(button, failure, save, () => {});
  });
  return form;

  // The new one is stored first, so a failure loses nothing. It keeps the label: an edit does not make outside text trusted.
  async function save() {
    const body = { question: question.value, correction: correction.value, label: old?.label, untrusted_machines: old?.untrusted_machines };
    const { replaced = [] } = await (await post("/mesh/memories", body)).json();
    if (old && !replaced.includes(old.id)) await remove(old.id);
    if (old) cancel();
    else form.reset();
    const text = replaced.some(id => id !== old?.id) ? "Saved. It replaces what you had stored for the same question." : "Saved.";
    await saved(text);
    return text;
  }
}
