// The page of requests at #requests: why they waited, where each one's time went, and what each key used.

import { fill, keep } from "../governance/render.js";
import { failureLine, hint, section } from "../learning/parts.js";
import { get } from "../page/client.js";
import { $, element, set } from "../page/dom.js";
import { pager } from "../page/pager.js";
import { whileShown } from "../page/pages.js";
import { table } from "../page/tables.js";
import { startBatches } from "./batches.js";
import { causesOf } from "./causes.js";
import { rowOf } from "./rows.js";
import { startRunning } from "./running.js";
import { number, phases, secondsOf } from "./words.js";

const size = 25, every = 3000, shownDays = 60;
const explainEvery = 30_000;   // a replay takes the processor from the models
const period = element("select", {}, new Option("Last hour", 1), new Option("Last 24 hours", 24, true, true), new Option("Last 30 days", 720));
const order = element("select", {}, new Option("Newest first", "newest"), new Option("Slowest first", "slowest"));
const causes = element("div", { id: "causes" }), list = element("ul", { id: "request-list" }), days = element("div", { id: "days" });
const failure = failureLine(), status = hint(), paging = element("div", { className: "pager", hidden: true });
const pages = pager(paging, size, look);
let begun = 0, latest = 0, shownOffset = 0, explained = {};

export function startRequests() {
  const legend = element("p", { className: "phases" },
    ...Object.entries(phases).map(([phase, name]) => element("span", {}, element("span", { "data-phase": phase }), name)));
  const filters = element("div", { className: "filters" }, element("label", {}, "Period", period), element("label", {}, "Order", order), legend);
  $("requests").append(element("h2", { className: "hidden", textContent: "Requests" }), failure,
    element("div", { className: "part" }, startBatches(), startRunning(),
      section("causes", "Why requests waited", causes), section("request-list", "Recent requests", filters, list, status, paging)),
    element("div", { className: "part" }, section("days", "Tokens by key and day", days,
      element("p", { className: "only-user not-at-door more" }, element("a", { href: "#keys", textContent: "Your usage by model" })))));
  $("request-list-title").tabIndex = -1;
  const lookAgain = whileShown("requests", look);
  const restart = () => {
    [pages.offset, explained] = [0, {}];
    lookAgain();
  };
  filters.addEventListener("change", restart);
  document.addEventListener("settings", restart);
  addEventListener("hashchange", restart);
}

async function look() {
  const mine = ++begun, since = new Date(Date.now() - period.value * 3_600_000).toISOString();
  try {
    // A whole list reads every record, so it is asked for only when there is a new one.
    const newer = await get(`/mesh/requests?limit=1&after=${latest}`);
    latest = newer.requests[0]?.number ?? latest;
    const news = JSON.stringify(newer.days);
    if (news === explained.news && pages.offset === shownOffset && !failure.textContent) return every;
    const found = await get(`/mesh/requests?${new URLSearchParams({ since, order: order.value, limit: size, offset: pages.offset })}`);
    if (mine !== begun) return every;
    if (!pages.show(found.total)) return 0;
    show(found);
    shownOffset = pages.offset;
    if (news !== explained.news && !(Date.now() - explained.at < explainEvery)) {
      const asked = explained, report = await get(`/mesh/why?since=${since}`);
      if (asked !== explained) return 0;
      explained = { news, at: Date.now() };
      fill(causes, [report.causes, report.troubles], () => [causesOf(report)]);
    }
    set(failure, "");
  } catch (error) {
    set(failure, error.message);
  }
  return every;
}

function show({ requests, days: uses }) {
  list.style.setProperty("--longest", Math.max(0.001, ...requests.map(secondsOf)));
  keep(list, requests, record => `${record.number} ${record.id}`, rowOf, () => {}, $("request-list-title"));
  set(status, requests.length > 0 ? "" : "No requests in this period. Each one leaves a record here, without its text.");
  fill(days, uses, () => [uses.length === 0 ? hint("Nothing was used yet.") : table("Tokens", ["Day", "Key", "In", "Cached", "Out"],
    uses.slice(0, shownDays).map(use => [
      new Date(`${use.day}T00:00`).toLocaleDateString("en", { month: "short", day: "numeric" }), use.key ?? "no key",
      ...[use.prompt_tokens, use.cached_tokens, use.completion_tokens].map(short)]))]);
}

const short = value => value < 100_000 ? number(value) : value.toLocaleString("en", { notation: "compact", maximumSignificantDigits: 3 });
