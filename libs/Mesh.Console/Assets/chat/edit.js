// A question or an answer, changed in its place. The conversation goes on from there, and the earlier version stays.

import { thumbnails } from "../images/thumbnails.js";
import { $, element, isComposing } from "../page/dom.js";
import { chips } from "./documents.js";
import { ask, editAnswer } from "./session.js";
import { keepTyped, typedIn } from "./typed.js";

/** Opens the edit that a message had when its turn was last in view. */
export function resumeEdit(turn, body, tools, message) {
  if (typedIn(message, "edit") && !turn.querySelector(":scope > .edit")) openForm(turn, body, tools, message);
}

export const edit = (turn, body, tools, message) => openForm(turn, body, tools, message).focus();

/** Returns its text box. */
function openForm(turn, body, tools, message) {
  const isQuestion = message.role === "user", files = [...message.images ?? [], ...message.documents ?? []];
  const { text = message.content, removed = [] } = typedIn(message, "edit") ?? {};
  const area = element("textarea", { value: text, rows: 2, ariaLabel: isQuestion ? "Edited question" : "Edited answer" });
  const [images, documents] = [message.images, message.documents].map(all => new Set(all?.filter(file => !removed.includes(files.indexOf(file)))));
  const keep = () => keepTyped(message, "edit", { text: area.value, removed });
  const remove = file => { images.delete(file); documents.delete(file); removed.push(files.indexOf(file)); keep(); area.focus(); };
  const form = element("form", { className: "edit" }, thumbnails([...images], remove), chips([...documents], remove), area,
    element("div", { className: "row" },
      element("button", { type: "submit", className: "primary", textContent: isQuestion ? "Ask" : "Save" }),
      element("button", { type: "button", textContent: "Cancel", onclick: close }),
      element("span", { className: "hint", textContent: "The earlier version is kept." })));
  form.addEventListener("submit", event => {
    event.preventDefault();
    const content = area.value.trim();
    if (!content && images.size + documents.size === 0) return;
    close();
    if (isQuestion) ask({ content, images: [...images], documents: [...documents] }, message);
    else if (content !== message.content.trim()) editAnswer(message, content);
    $("question").focus();
  });
  area.addEventListener("keydown", event => {
    if (isQuestion && event.key === "Enter" && !event.shiftKey && !isComposing(event)) { event.preventDefault(); form.requestSubmit(); }
    if (event.key === "Escape" && !isComposing(event)) { event.stopPropagation(); close(); }
  });
  area.addEventListener("input", keep);
  body.hidden = tools.hidden = true;
  turn.append(form);
  keep();
  return area;

  function close() {
    keepTyped(message, "edit", undefined);
    form.remove();
    body.hidden = tools.hidden = false;
    tools.querySelector("[data-act=edit]").focus();
  }
}
