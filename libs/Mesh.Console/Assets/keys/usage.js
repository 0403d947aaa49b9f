// Requests and tokens for each day, key and model. The router gives an admin all of them, and a user only their own.

import { words } from "../governance/api.js";
import { fill } from "../governance/render.js";
import { ask, failureLine, section } from "../learning/parts.js";
import { call, get } from "../page/client.js";
import { element, saveAs, set } from "../page/dom.js";
import { count } from "../page/format.js";
import { pager } from "../page/pager.js";
import { page, whileShown } from "../page/pages.js";
import { table } from "../page/tables.js";

const path = "/mesh/usage", size = 50, every = 30_000;
const columns = { requests: "Requests", prompt_tokens: "Prompt tokens", completion_tokens: "Answer tokens" };
const period = element("select", {}, new Option("Today", 1), new Option("Last 7 days", 7), new Option("Last 30 days", 30, true, true),
  new Option("Other days…", ""));
const first = element("input", { type: "date", max: "9999-12-31" }), last = element("input", { type: "date", max: "9999-12-31" });
const days = [element("label", { hidden: true }, "First day", first), element("label", { hidden: true }, "Last day", last)];
const rows = element("div", { id: "usage-rows", role: "group", ariaLabel: "Usage table", tabIndex: 0, hidden: true });   // it may scroll
const status = element("p", { className: "hint", role: "status" }), failure = failureLine();
const paging = element("div", { className: "pager", hidden: true }), pages = pager(paging, size, draw);
let begun = 0, data = [];

export function usageSection() {
  const button = element("button", { type: "button", textContent: "Download CSV", onclick: () => ask(button, failure, download) });
  const filters = element("div", { className: "filters" }, element("label", {}, "Period", period), ...days, button);
  const restart = () => {
    for (const day of days) day.hidden = period.value !== "";
    pages.offset = 0;
    if (page() === "keys") look();
  };
  filters.addEventListener("change", restart);
  for (const event of ["owner", "settings"]) document.addEventListener(event, restart);
  whileShown("keys", look);
  return Object.assign(section("usage", "Usage", filters, failure, status, rows, paging), { id: "usage" });
}

/** A map from a key's `user` to its tokens of today. */
export async function tokensToday() {
  const sums = new Map();
  for (const row of (await get(`${path}?days=1`)).data) sums.set(row.user, (sums.get(row.user) ?? 0) + tokensOf(row));
  return sums;
}

const tokensOf = row => row.prompt_tokens + row.completion_tokens;

function query() {
  if (period.value) return new URLSearchParams({ days: period.value });
  if (!first.value || !last.value) throw new Error("Choose the first and the last day.");
  if (first.value > last.value) throw new Error("The first day is after the last day.");
  return new URLSearchParams({ from: first.value, to: last.value });
}

async function look() {
  const mine = ++begun;
  try {
    const report = await get(`${path}?${query()}`);
    if (mine !== begun) return every;
    data = report.data.sort((a, b) => b.day.localeCompare(a.day));
    if (period.value) [first.value, last.value] = [report.from, report.to];
    const sum = total(), when = report.from === report.to ? `on ${report.to}` : `from ${report.from} to ${report.to}`;
    set(status, `${data.length > 0 ? `${count(sum.requests, "request")} and ${count(tokensOf(sum), "token")}` : "No requests"} ${when} (UTC).`);
    set(failure, "");
  } catch (error) {
    if (mine !== begun) return every;
    data = [];   // they may be of another period or key
    set(status, "");
    set(failure, words(error));
  }
  draw();
  return every;
}

const total = () => Object.fromEntries(Object.keys(columns).map(name => [name, data.reduce((sum, row) => sum + row[name], 0)]));

const numbersOf = row => Object.keys(columns).map(name => row[name].toLocaleString("en"));

function draw() {
  if (!pages.show(data.length)) return draw();
  const lines = [
    ...data.slice(pages.offset, pages.offset + size).map(row => [row.day, row.key ?? "no key", row.model, ...numbersOf(row)]),
    ["Total", "", "", ...numbersOf(total())],
  ];
  rows.hidden = data.length === 0;
  fill(rows, lines, () => {
    const made = table("Usage by day, key and model", ["Day", "Key", "Model", ...Object.values(columns)], lines);
    made.createTFoot().append(made.tBodies[0].lastChild);
    return [made];
  });
}

/** A plain link would carry neither the API key nor the owner's session. */
async function download() {
  const response = await call(`${path}?${query()}&format=csv`);
  const name = /filename=([\w.-]+)/.exec(response.headers.get("Content-Disposition"))?.[1] ?? "usage.csv";
  saveAs(await response.blob(), name);
  return `Downloaded as ${name}.`;
}
