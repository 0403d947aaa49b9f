// The files of a collection, a page at a time, each with its state.

import { attempt } from "../governance/act.js";
import { fill, keep } from "../governance/render.js";
import { failureLine, hint, section } from "../learning/parts.js";
import { confirmed } from "../owner/confirm.js";
import { element, iconButton, set } from "../page/dom.js";
import { bytes, count } from "../page/format.js";
import { ask, pathOf } from "./collections.js";

const size = 50;
const states = { completed: "Indexed", in_progress: "In progress", failed: "Failed" };

/** Returns { node, look }. @param onChange asks for the collection again, and then calls `look` */
export function filesOf({ id, mesh: { own } }, onChange) {
  const filter = element("select", { onchange: () => turn([]) },
    ...Object.entries({ "": "All files", ...states }).map(([value, textContent]) => element("option", { value, textContent })));
  const list = element("ul", { className: "entries" }), status = element("p", { className: "hint", role: "status" });
  const button = (textContent, to) => element("button", {
    type: "button", className: "small", textContent, hidden: true, onclick: () => turn(to()).then(() => title.focus()),
  });
  const newer = button("Newer", () => cursors.slice(0, -1)), older = button("Older", () => next);
  const node = section("collection-files", "Files", element("label", { className: "show" }, "Show", filter), status, list,
    element("div", { className: "row" }, newer, older));
  const title = Object.assign(node.firstChild, { tabIndex: -1 });
  let cursors = [], next = [], begun = 0;   // the last id of each page before this one, and before the next
  return { node, look };

  function turn(to) {
    cursors = to;
    return look();
  }

  async function look() {
    const mine = ++begun;
    const query = new URLSearchParams({ limit: size, ...filter.value && { filter: filter.value }, ...cursors.length > 0 && { after: cursors.at(-1) } });
    const { data = [], has_more: hasMore, error } = await ask(`${pathOf(id)}/files?${query}`).catch(error => ({ error }));
    if (mine !== begun) return;
    if (error) return set(status, error.message);
    if (data.length === 0 && cursors.pop()) return look();   // this page's files were removed
    keep(list, data, file => file.id, () => element("li"), (row, file) => fill(row, file, () => partsOf(file)), title);
    [newer.hidden, older.hidden, next] = [cursors.length === 0, !hasMore, [...cursors, data.at(-1)?.id]];
    set(status, data.length === 0 ? "None." : cursors.length > 0 || hasMore ? `Page ${cursors.length + 1}` : "");
  }

  function partsOf({ id: fileId, status, last_error: error, mesh: { filename, bytes: length, passages, warning } }) {
    const failure = failureLine();
    const remove = iconButton("bin", `Remove ${filename}`, () => attempt(remove, failure, async () => {
      if (!await confirmed("Remove this file?", `${filename} will no longer be searched.`, "Remove")) return "";
      await ask(`${pathOf(id)}/files/${encodeURIComponent(fileId)}`, "DELETE").catch(error => { if (error.status !== 404) throw error; });
      return `Removed ${filename}.`;
    }, onChange), { "data-act": "remove" });
    const state = element("span", { "data-state": status }, states[status] ?? "Cancelled");
    return [
      element("div", {}, element("bdi", {}, filename),
        hint(state, ` · ${length < 1000 ? count(length, "byte") : bytes(length)}`, status === "completed" ? ` · ${count(passages, "passage")}` : ""),
        error && element("p", { className: "bad" }, error.message), warning && element("p", { className: "warning" }, warning), failure),
      own && remove,
    ];
  }
}
