// The user's batches, or everybody's for an admin, newest first. The section is hidden while there are none.

import { keep } from "../governance/render.js";
import { hint, section } from "../learning/parts.js";
import { call } from "../page/client.js";
import { $, element, set } from "../page/dom.js";
import { isAdmin, isGuest, whileShown } from "../page/pages.js";
import { user } from "../page/user.js";
import { isUnfinished, rowOf, update } from "./batch.js";

const size = 10, every = 15_000, whileBusy = 3000;   // ms
const limitShare = 0.1;   // of the user's requests per minute
const cursors = [];   // the last id of each earlier page
const list = element("ul", { id: "batch-list" }), stale = hint();
const newer = turner("Newer batches", () => cursors.pop()), older = turner("Older batches", () => cursors.push(list.lastChild.dataset.id));
const paging = element("div", { className: "pager" }, newer, older);
const part = Object.assign(section("batches", "Batches", list, stale, paging), { hidden: true });
let begun = 0, lookAgain;

export function startBatches() {
  part.firstChild.tabIndex = -1;
  lookAgain = whileShown("requests", look);
  return part;
}

function turner(textContent, turn) {
  const onclick = ({ target }) => {
    if (target.ariaDisabled === "true") return;
    newer.ariaDisabled = older.ariaDisabled = "true";
    turn();
    onChange();
  };
  return element("button", { type: "button", className: "small", textContent, onclick });
}

function onChange() {
  begun++;   // an answer that is under way would undo the change
  lookAgain();
}

async function look() {
  await user;
  if (isGuest()) return every;
  const mine = ++begun, query = new URLSearchParams({ limit: size, wake: false, all: isAdmin(), after: cursors.at(-1) ?? "" });
  try {
    const response = await call(`/v1/batches?${query}`), { data, has_more } = await response.json();
    if (mine !== begun || (data.length === 0 && cursors.pop())) return 0;
    part.hidden = data.length === 0;
    keep(list, data, ({ id }) => id, batch => rowOf(batch, onChange), update, $("batches-title"));
    [newer.ariaDisabled, older.ariaDisabled, paging.hidden] = [cursors.length === 0, !has_more, cursors.length === 0 && !has_more];
    set(stale, "");
    const perMinute = Number(response.headers.get("x-ratelimit-limit-requests")) || Infinity;
    return Math.max(data.some(isUnfinished) ? whileBusy : every, 60_000 / (perMinute * limitShare));
  } catch (error) {
    if (error.status < 429 && cursors.pop()) return 0;   // that batch is gone
    if (error.code === "mesh_unreachable") part.hidden = true;   // only the home has batches
    set(stale, `This list may be out of date. ${error.message}`);
    return Math.max(every, error.retryAfter * 1000 || 0);
  }
}
