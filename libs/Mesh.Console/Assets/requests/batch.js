// One batch: how far it is, what is wrong with its lines, its files, and a button that cancels it.

import { fill } from "../governance/render.js";
import { ask, failureLine, hint } from "../learning/parts.js";
import { confirmed } from "../owner/confirm.js";
import { call, post } from "../page/client.js";
import { element, saveAs, set } from "../page/dom.js";
import { count } from "../page/format.js";
import { isAdmin } from "../page/pages.js";
import { number, time, when } from "./words.js";

const maxErrors = 5;
const states = {
  validating: "Checking its lines", failed: "Failed", in_progress: "Running", finalizing: "Writing its results",
  completed: "Finished", expired: "Out of time", cancelling: "Cancelling", cancelled: "Cancelled",
};
const rows = new WeakMap();

const canCancel = ({ status }) => status === "validating" || status === "in_progress";
export const isUnfinished = batch => canCancel(batch) || batch.status === "finalizing" || batch.status === "cancelling";

export function rowOf({ id, mesh }, onChange) {
  const name = mesh.filename ?? id, failure = failureLine();
  const button = (text, run) => element("button",
    { type: "button", className: "small", ariaLabel: `${text}: ${name}`, onclick: ({ target }) => ask(target, failure, run) }, text);
  const row = {
    state: element("b", { tabIndex: -1 }), bar: element("progress", { ariaLabel: `Progress of ${name}` }), tally: element("p"),
    facts: hint(), paused: element("p", { className: "paused" }), errors: element("ul", { className: "bad" }),
    cancel: button("Cancel", cancel), results: button("Download results", () => download(row.batch.output_file_id, "results")),
    failures: button("Download errors", () => download(row.batch.error_file_id, "errors")),
  };
  const node = element("li", {}, element("div", { className: "row" }, element("strong", { dir: "auto" }, name), row.state), row.facts,
    row.bar, row.tally, row.paused, row.errors, element("div", { className: "row" }, row.results, row.failures, row.cancel), failure);
  rows.set(node, row);
  return node;

  async function cancel() {
    const effect = `The other lines of “${name}” will not run. The results so far are kept.`;
    const isConfirmed = await confirmed("Cancel this batch?", effect, "Cancel the batch", "Keep it");
    if (row.cancel.hidden) row.state.focus();   // it has ended meanwhile
    if (!isConfirmed) return "";
    update(node, await post(`/v1/batches/${id}/cancel`).finally(onChange));
    return `${row.state.textContent}: ${name}`;
  }

  async function download(file, kind) {
    saveAs(await (await call(`/v1/files/${file}/content`)).blob(), `${name.replace(/\.jsonl$/i, "")}-${kind}.jsonl`);
    return `Downloaded the ${kind} of ${name}.`;
  }
}

export function update(node, batch) {
  const row = Object.assign(rows.get(node), { batch }), { mesh, request_counts: { total, completed, failed } } = batch;
  const errors = batch.errors?.data ?? [], hadFocus = document.activeElement === row.cancel;
  set(row.state, mesh.paused ? "Paused" : states[batch.status]);
  set(row.facts, [when(batch.created_at * 1000), isAdmin() && mesh.owner, batch.model].filter(Boolean).join(" · "));
  Object.assign(row.bar, { max: total || 1, value: completed + failed, hidden: batch.status !== "in_progress" });
  set(row.tally, [total > 0 && `${number(completed)} of ${count(total, "line")} answered`, failed > 0 && `${number(failed)} failed`,
    mesh.seconds_left > 0 && `about ${time(mesh.seconds_left)} left`].filter(Boolean).join(" · "));
  set(row.paused, mesh.paused ?? "");
  fill(row.errors, errors, () => [
    ...errors.slice(0, maxErrors).map(({ line, message }) => element("li", {}, line ? `Line ${line}: ` : "", element("bdi", {}, message))),
    errors.length > maxErrors && element("li", {}, `The API lists ${number(errors.length - maxErrors)} more.`)]);
  [row.results.hidden, row.failures.hidden, row.cancel.hidden] = [!batch.output_file_id, !batch.error_file_id, !canCancel(batch)];
  if (hadFocus && row.cancel.hidden) row.state.focus({ preventScroll: true });
}
