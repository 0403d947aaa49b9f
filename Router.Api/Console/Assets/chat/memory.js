// A correction that the mesh remembers, and the memories that an answer used.

import { call, post } from "../page/client.js";
import { announce, element } from "../page/dom.js";

export const memoriesOf = ({ memories }) => Array.isArray(memories)
  ? memories.map(memory => lineOf(`Used ${memory.shared ? "a shared" : "your"} memory: ${memory.correction}`, memory.shared ? null : memory.id)) : [];

/** The button opens a form in `notes`. The question can be changed there, since one such as "And in winter?" means nothing alone. */
export function correctButton(message, question, notes) {
  const button = element("button", { type: "button", className: "small correct", textContent: "Correct this answer", onclick: open });
  return button;

  function open() {
    const [asked, right] = [question.content, ""].map(value => element("textarea", { value, rows: 1, required: true }));
    const fault = element("p", { className: "label quarantined", role: "alert" });
    const submit = element("button", { type: "submit", className: "primary", textContent: "Remember" });
    const form = element("form", { className: "edit correction", onsubmit: remember, onkeydown: press },
      element("label", {}, "When I ask", asked), element("label", {}, "The right answer, as a whole sentence", right), fault,
      element("div", { className: "row" }, submit, element("button", { type: "button", textContent: "Cancel", onclick: close })));
    button.hidden = true;
    notes.append(form);
    right.focus();
    form.scrollIntoView({ block: "nearest" });

    async function remember(event) {
      event.preventDefault();
      if (submit.disabled) return;
      submit.disabled = true;
      try {
        const response = await post("/mesh/feedback", { completion_id: message.id, model: message.model, prompt: asked.value.trim(), correction: right.value.trim() });
        notes.append(lineOf(`Remembered: ${right.value.trim()}`, response.headers.get("x-mesh-memory")));
        announce("Remembered.");
        close();
      } catch (error) {
        fault.textContent = `Failed to save the correction: ${error.message}`;
        submit.disabled = false;
      }
    }

    function press(event) {
      if (event.target === right && event.key === "Enter" && !event.shiftKey && !event.isComposing) { event.preventDefault(); form.requestSubmit(); }
      if (event.key === "Escape") { event.stopPropagation(); close(); }
    }

    function close() {
      form.remove();
      button.hidden = false;
      button.focus();
    }
  }
}

/** With an id, the line can delete its memory. */
function lineOf(text, id) {
  const said = element("span", { textContent: text });
  const button = id && element("button", { type: "button", className: "small", textContent: "Delete memory", onclick: remove });
  return element("p", { className: "memory" }, said, " ", button);

  async function remove() {
    const failure = await call(`/mesh/memories/${encodeURIComponent(id)}`, { method: "DELETE" }).then(() => null, error => error);
    said.textContent = failure ? `Failed to delete the memory: ${failure.message}` : "The memory is deleted.";
    button.hidden = !failure;
    announce(said.textContent);
  }
}
