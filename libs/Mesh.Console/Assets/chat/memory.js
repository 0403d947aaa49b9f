// A correction that the mesh remembers, and the memories that an answer used.

import { call, get, post } from "../page/client.js";
import { announce, element, isComposing } from "../page/dom.js";
import { isAdmin } from "../page/pages.js";
import { keepTyped, typedIn } from "./typed.js";

export const memoriesOf = ({ memories }) => Array.isArray(memories)
  ? memories.map(memory => lineOf(`Used ${memory.shared ? "a shared" : "your"} memory: ${memory.correction}`, memory.shared ? {} : memory))
  : [];

/** The button opens a form in `notes`. The question can be changed there, since one such as "And in winter?" means nothing alone. */
export function correctButton(message, question, notes) {
  const button = element("button", { type: "button", className: "small correct", textContent: "Correct this answer", onclick: open });
  if (typedIn(message, "correction")) open();
  return button;

  /** @param click missing when it opens again with its turn */
  function open(click) {
    const oninput = () => keepTyped(message, "correction", [asked.value, right.value]);
    const [asked, right] = (typedIn(message, "correction") ?? [question.content, ""])
      .map(value => element("textarea", { value, rows: 1, required: true, oninput }));
    const fault = element("p", { className: "label quarantined", role: "alert" });
    const submit = element("button", { type: "submit", className: "primary", textContent: "Remember" });
    const form = element("form", { className: "edit correction", onsubmit: remember, onkeydown: press },
      element("label", {}, "When I ask", asked), element("label", {}, "The right answer, as a whole sentence", right), fault,
      element("div", { className: "row" }, submit, element("button", { type: "button", textContent: "Cancel", onclick: close })));
    button.hidden = true;
    notes.append(form);
    if (click) right.focus();
    if (click) form.scrollIntoView({ block: "nearest" });

    async function remember(event) {
      event.preventDefault();
      if (submit.disabled) return;
      submit.disabled = true;
      try {
        const response = await post("/mesh/feedback", { completion_id: message.id, model: message.model, prompt: asked.value.trim(), correction: right.value.trim() });
        const memory = { id: response.headers.get("x-mesh-memory"), question: asked.value.trim() };
        notes.append(lineOf(`Remembered: ${right.value.trim()}`, memory));
        const embedder = response.headers.get("x-mesh-suggested-embedder");
        if (embedder && isAdmin()) notes.append(offerOf(embedder));
        announce("Remembered.");
        close();
      } catch (error) {
        fault.textContent = `Failed to save the correction: ${error.message}`;
        submit.disabled = false;
      }
    }

    function press(event) {
      if (event.target === right && event.key === "Enter" && !event.shiftKey && !isComposing(event)) { event.preventDefault(); form.requestSubmit(); }
      if (event.key === "Escape" && !isComposing(event)) { event.stopPropagation(); close(); }
    }

    function close() {
      keepTyped(message, "correction", undefined);
      form.remove();
      button.hidden = false;
      button.focus();
    }
  }
}

function offerOf(model) {
  const said = element("span", { textContent: `Without an embedding model, only close wordings find a memory. ${model} knows many languages.` });
  const button = element("button", { type: "button", className: "small", textContent: "Download it", onclick: pull });
  return element("p", { className: "memory offer" }, said, " ", button);

  async function pull() {
    button.hidden = true;
    announce(said.textContent = `Downloading ${model}. Keep this page open.`);
    // As a stream, so that no proxy gives up on it. Its last line has the outcome.
    const last = await post("/api/pull", { model }).then(async response => JSON.parse((await response.text()).trim().split("\n").pop()))
      .catch(error => ({ error: error.message }));
    button.hidden = last.status === "success";
    announce(said.textContent = button.hidden ? "The mesh now finds memories by meaning." : `Failed to download it: ${last.error ?? "The stream was interrupted."}`);
  }
}

/** With an id, the line can delete its memory. */
function lineOf(text, { id, question }) {
  const said = element("span", { textContent: text });
  const button = id && element("button", { type: "button", className: "small", textContent: "Delete memory", onclick: remove });
  return element("p", { className: "memory" }, said, " ", button);

  async function remove() {
    const failure = await call(`/mesh/memories/${encodeURIComponent(id)}`, { method: "DELETE" }).then(() => null, error => error);
    if (failure?.code === "memory_not_found") return offerSuccessor();
    said.textContent = failure ? `Failed to delete the memory: ${failure.message}` : "The memory is deleted.";
    button.hidden = !failure;
    announce(said.textContent);
  }

  /** An edit makes a new memory. Its text is shown before it can be deleted here. */
  async function offerSuccessor() {
    const query = new URLSearchParams({ query: String(question).slice(0, 100).toWellFormed() });
    const { data = [] } = await get(`/mesh/memories?${query}`).catch(() => ({}));
    const next = data.find(memory => memory.own && memory.question === question);
    [id, button.hidden] = [next?.id, !next];
    said.replaceChildren(...next ? [`This memory was changed, and now says: ${next.correction}`]
      : ["This memory was deleted or changed. ", element("a", { href: "#memories", textContent: "Show your memories" })]);
    announce(said.textContent);
  }
}
