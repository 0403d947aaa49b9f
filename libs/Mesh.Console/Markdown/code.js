// The outline (see patch.js) of a code block: its language, a button that copies it, and its lines, which are coloured a moment later.

import { copyButton } from "../page/clipboard.js";
import { element } from "../page/dom.js";
import { background, latest } from "./background.js";

const maxColoured = 200_000;   // characters
const highlight = background("markdown/code-worker.js");

// The browser lays out only the chunk that grew: some whole lines, or a part of a very long one.
const chunkPattern = /(?<![^\n])(?:[^\n]{0,500}\n){1,16}|[^\n]{1,500}|\n/gu;
const classOf = chunk => chunk === "\n" ? "line-end" : chunk.endsWith("\n") ? "lines" : "line-part";

export function code({ raw, text, lang, codeBlockStyle }) {
  const language = lang?.match(/^[\w+#.-]{1,20}/)?.[0].toLowerCase() ?? "text";
  const content = { tag: "code", attributes: { class: `language-${language}` }, key: text, children: box => lines(box, text, language) };
  const children = () => [
    { source: "", key: `bar ${language}`, make: () => bar(language) },
    { markup: codeBlockStyle === "indented" ? "" : /.*\n?/.exec(raw)[0] },
    { tag: "pre", attributes: { tabindex: 0, role: "group", "aria-label": `Code, ${language}` }, children: () => [content] },
  ];
  return { tag: "div", attributes: { class: "code" }, children };
}

function bar(language) {
  const copy = copyButton("Copy the code", () => made.nextSibling.textContent.replace(/\n$/, ""));
  const made = element("div", { className: "code-bar" }, element("span", { textContent: language }), copy);
  return made;
}

function lines(box, text, language) {
  const chunks = `${text}\n`.match(chunkPattern);
  const colour = async () => {
    // The whole block is read each time, so a longer one is read less often.
    if (box.result) await new Promise(resolve => setTimeout(resolve, text.length / 100));
    return highlight({ language, chunks });
  };
  const colours = text && language !== "text" && text.length <= maxColoured ? latest(box, text, colour)?.value : null;
  return chunks.map((key, i) =>
    ({ tag: "span", attributes: { class: classOf(key) }, key, look: colours?.[i], children: () => coloured(key, colours?.[i]) }));
}

/** The colours may be those of a shorter text. They hold as far as the lengths reach. */
function coloured(chunk, colours = "[]") {
  const outline = [];
  let at = 0;
  for (const [name, length] of [...JSON.parse(colours), ["", Infinity]]) {
    const text = chunk.slice(at, at += length);
    if (text) outline.push(name ? { tag: "span", attributes: { class: name }, children: () => [text] } : text);
  }
  return outline;
}
