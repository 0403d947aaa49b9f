// The page of memories at #memories: the caller's own and the shared ones. Not even the owner sees those of another key.

import { attempt } from "../governance/act.js";
import { words } from "../governance/api.js";
import { fill, keep } from "../governance/render.js";
import { date } from "../governance/time.js";
import { failureLine, hint, section } from "../learning/parts.js";
import { confirmed } from "../owner/confirm.js";
import { get } from "../page/client.js";
import { $, element, set } from "../page/dom.js";
import { onSearch } from "../page/pager.js";
import { whileShown } from "../page/pages.js";
import { memoryForm, remove } from "./form.js";

const size = 50, every = 10_000;
const small = (textContent, onclick) => element("button", { type: "button", className: "small", textContent, onclick });
const search = element("input", { id: "memory-search", type: "search", maxLength: 200, autocomplete: "off" });
const list = element("ul", { id: "memory-list", className: "entries" });
const status = element("p", { className: "hint", role: "status" }), failure = failureLine();
const newer = small("Newer", () => turn(cursors.slice(0, -1))), older = small("Older", () => turn(next));
let cursors = [], next = [];   // the last id of each page before this one, and before the next
let begun = 0;

export function startMemories() {
  $("memories").append(element("h2", { className: "hidden", textContent: "Memories" }),
    section("add-memory", "Add a memory",
      hint("The mesh uses a memory when you ask something similar. Each user has their own."),
      memoryForm(showNewest)),
    section("memories", "Your memories",
      element("div", { className: "filters", role: "search", ariaLabel: "Memories" }, element("label", {}, "Find a memory", search)),
      status, failure, list, element("div", { className: "row" }, newer, older)),
    element("p", { className: "only-user not-at-door more" }, element("a", { href: "#learning", textContent: "Download or delete your ratings" })));
  $("memories-title").tabIndex = -1;
  newer.hidden = older.hidden = true;
  onSearch(search, () => {
    cursors = [];
    look();
  });
  // Polling could move a memory off the page while it is being edited.
  const lookAgain = whileShown("memories", () => list.querySelector("form") ? every : look());
  for (const event of ["owner", "settings"]) document.addEventListener(event, lookAgain);
}

function showNewest(outcome) {
  [search.value, cursors] = ["", []];
  return look(outcome);
}

async function turn(to) {
  cursors = to;
  await look();
  $("memories-title").focus();
}

async function look(outcome = "") {
  const mine = ++begun, query = search.value.trim();
  const { data = [], has_more: hasMore, total, error } =
    await get(`/mesh/memories?${new URLSearchParams({ query, limit: size, after: cursors.at(-1) ?? "" })}`).catch(error => ({ error }));
  if (mine !== begun) return every;
  if (!error && data.length === 0 && cursors.pop()) return look();
  keep(list, data, ({ id }) => id, () => element("li"), (row, memory) => fill(row, memory, () => partsOf(row, memory)), $("memories-title"));
  [newer.hidden, older.hidden, next] = [cursors.length === 0, !hasMore, [...cursors, data.at(-1)?.id]];
  set(status, error ? words(error) : total > 0 ? `${total.toLocaleString("en")} ${total === 1 ? "memory" : "memories"}. ${outcome}`
    : query ? "No memory matches." : "None yet. Add one above, or correct an answer in the chat.");
  return every;
}

function partsOf(row, memory) {
  const { id, question, correction, created, shared, own, label } = memory;
  const facts = [date(created), shared && "shared with everyone", label === "external" && "contains untrusted text"];
  const edit = Object.assign(small("Edit", open), { ariaLabel: `Edit: ${question}` });
  const drop = Object.assign(small("Delete", () => attempt(drop, failure, forget, look)), { ariaLabel: `Delete: ${question}` });
  const text = element("div", {},
    element("strong", { textContent: question }), element("p", { textContent: correction }), hint(facts.filter(Boolean).join(" · ")));
  const buttons = element("div", { className: "row" }, edit, drop);
  return [text, own && buttons];

  function open() {
    row.replaceChildren(memoryForm(showNewest, memory, () => {
      row.replaceChildren(text, buttons);
      edit.focus();
    }));
    row.querySelector("textarea").focus();
  }

  async function forget() {
    if (!await confirmed("Delete this memory?", question, "Delete")) return "";
    await remove(id);
    return "The memory is deleted.";
  }
}
