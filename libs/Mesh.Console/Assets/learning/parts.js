// What the sections of the page of learning are made of.

import { attempt } from "../governance/act.js";
import { element } from "../page/dom.js";

export const section = (id, title, ...children) =>
  element("section", { "aria-labelledby": `${id}-title` }, element("h3", { id: `${id}-title`, textContent: title }), ...children);

export const hint = (...children) => element("p", { className: "hint" }, ...children);

export const failureLine = () => element("p", { className: "bad", role: "alert" });

/** As `attempt`, for what changes nothing in governance. */
export const ask = (button, failure, run) => attempt(button, failure, run, () => {});

/** Draws a bar in each cell of a table's column. `bars` has one `[from, to, colour]` for each row; `from` and `to` are shares of the cell's width. */
export function withBars(table, column, bars) {
  bars.forEach(([from, to, colour], row) => table.tBodies[0].rows[row].cells[column].append(
    element("span", { className: "range", ariaHidden: "true", "--from": from, "--to": to, "--colour": colour })));
  return table;
}
