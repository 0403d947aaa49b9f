// An attached text, code or PDF file, { name, text, pages }: how the user and the model see it.

import { $, announce, element, icon, iconButton } from "../page/dom.js";
import { count } from "../page/format.js";

const maxShown = 200_000;   // characters

/** The fence is longer than any in the text, so the text cannot end it. */
export function promptOf({ name, text }) {
  const fence = "`".repeat((text.match(/`{3,}/g) ?? []).reduce((longest, run) => Math.max(longest, run.length), 2) + 1);
  return `File: ${name.replace(/\s+/g, " ")}\n${fence}\n${text.replace(/\n$/, "")}\n${fence}\n\n`;
}

/** With onRemove, each has a button that takes it out of the row. */
export const chips = (files, onRemove) => element("ul", { className: "images", ariaLabel: "Files" }, ...files.map(file => chip(file, onRemove)));

export function chip(file, onRemove) {
  const size = file.pages ? count(file.pages, "page") : count(file.text.trimEnd().split("\n").length, "line");
  const item = element("li", { className: "document" },
    element("button", { type: "button", title: file.name, onclick: () => preview(file) },
      icon("file"), element("b", { textContent: file.name }), element("small", { textContent: size })),
    onRemove && iconButton("close", `Remove ${file.name}`, () => {
      item.remove();
      onRemove(file);
      announce(`Removed ${file.name}.`);
    }));
  return item;
}

function preview({ name, text }) {
  $("preview-title").textContent = name;
  $("preview-text").textContent = text.slice(0, maxShown);
  $("preview-note").textContent = text.length > maxShown ? "Only the start is shown. The model reads all of it." : "The model reads this text.";
  $("preview").showModal();
}
