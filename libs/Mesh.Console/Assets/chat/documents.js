// An attached document, { name, text, pages, warning }: how the user and the model see it.

import { dataUrl } from "../images/files.js";
import { $, announce, element, icon, iconButton } from "../page/dom.js";
import { count } from "../page/format.js";

const maxShown = 200_000;   // characters

// The router would parse a file of such a name, but its text is already extracted.
const parsed = /\.(pdf|docx?|xlsx?|pptx|csv|tsv|x?html?)$/i;
const sentNameOf = name => parsed.test(name) ? `${name}.txt` : name;
const shownNameOf = name => name.endsWith(".txt") && parsed.test(name.slice(0, -4)) ? name.slice(0, -4) : name;

export const partOf = async ({ name, text }) =>
  ({ type: "file", file: { filename: sentNameOf(name), file_data: await dataUrl(new Blob([text], { type: "text/plain" })) } });

export function searchedOf({ searched = [] }) {
  const names = new Intl.ListFormat("en").format(searched.map(shownNameOf));
  return names && `${names} did not fit the model's context, so the model read only the passages that match the question best.`;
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

function preview({ name, text, warning }) {
  const pages = text.slice(0, maxShown).split("\f");
  const shown = pages.length > 1 ? pages.map((page, i) => `[Page ${i + 1}]\n${page.trim()}`).join("\n\n") : pages[0];
  showText(name, shown, [text.length > maxShown ? "Only the start is shown." : "The model gets this text.", warning].filter(Boolean).join(" "));
}

export function showText(title, text, note, className = "") {
  $("preview").className = className;
  $("preview-title").textContent = title;
  $("preview-text").textContent = text;
  $("preview-note").textContent = note;
  $("preview").showModal();
}
