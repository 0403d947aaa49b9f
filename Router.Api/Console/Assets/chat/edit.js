// A question or an answer, changed in its place. The conversation goes on from there, and the earlier version stays.

import { thumbnails } from "../images/thumbnails.js";
import { $, element, isComposing } from "../page/dom.js";
import { chips } from "./documents.js";
import { ask, editAnswer } from "./session.js";

export function edit(turn, body, tools, message) {
  const isQuestion = message.role === "user", opener = document.activeElement;
  const area = element("textarea", { value: message.content, rows: 2, ariaLabel: isQuestion ? "Edited question" : "Edited answer" });
  const [images, documents] = [new Set(message.images), new Set(message.documents)];
  const remove = file => { images.delete(file); documents.delete(file); area.focus(); };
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
  body.hidden = tools.hidden = true;
  turn.append(form);
  area.focus();

  function close() {
    form.remove();
    body.hidden = tools.hidden = false;
    opener.focus();
  }
}
