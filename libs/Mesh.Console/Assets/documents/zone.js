// Where files and folders are dropped or chosen.

import { failureLine } from "../learning/parts.js";
import { element, set } from "../page/dom.js";
import { chosen, dropped } from "./gather.js";
import { causesOf } from "./uploads.js";

/** Returns { node, drop }. @param take gets what was gathered, and may throw with a cause */
export function zoneOf(text, take) {
  const failure = failureLine(), reading = element("p", { className: "hint", role: "status" });
  const node = element("div", { className: "zone" }, element("p", {}, text),
    element("div", { className: "row" }, ...chooser("Choose files", { multiple: true }), ...chooser("Choose a folder", { webkitdirectory: true })),
    element("p", { className: "hint" }, "PDF, Word, PowerPoint, Excel, HTML, Markdown, CSV, code and plain text"), reading, failure);
  return { node, drop: data => run(dropped(data)) };

  function chooser(textContent, properties) {
    const input = element("input", { type: "file", hidden: true, ...properties, onchange: () => { run(chosen(input.files)); input.value = ""; } });
    return [element("button", { type: "button", textContent, onclick: () => input.click() }), input];
  }

  async function run(gathering) {
    set(failure, "");
    set(reading, "Looking for files…");
    try {
      const found = await gathering;
      const skips = causesOf(found.skipped).map(line => ` Skipped ${line.textContent}.`).join("");
      if (found.files.length === 0) throw new Error(`There is no document in it.${skips}`);
      await take(found);
    } catch (error) {
      set(failure, error.message);
    }
    set(reading, "");
    node.scrollIntoView({ block: "nearest" });
  }
}
