// The requests that run or wait now, each with a button that ends it. Only admins get them.

import { keep } from "../governance/render.js";
import { ask, failureLine, hint, section } from "../learning/parts.js";
import { get, post } from "../page/client.js";
import { $, element, set } from "../page/dom.js";
import { isAdmin, whileShown } from "../page/pages.js";
import { user } from "../page/user.js";
import { number, time } from "./words.js";

const every = 2000, maxShown = 100;
const list = element("ul", { id: "running-list" }), status = hint(), failure = failureLine();
const part = element("div", { className: "part only-admin", hidden: true }, section("running", "Running now", list, status, failure));
let lookAgain;

export function startRunning() {
  lookAgain = whileShown("requests", look);
  part.querySelector("h3").tabIndex = -1;
  return part;
}

async function look() {
  await user;
  if (!isAdmin()) return every;
  try {
    show(await get("/mesh/requests/running"));
  } catch {
    part.hidden = true;   // the page of records tells what is wrong
  }
  return every;
}

function show({ requests, total, partial }) {
  const shown = requests.slice(0, maxShown);
  part.hidden = false;
  keep(list, shown, request => request.unique_id, rowOf, update, $("running-title"));
  set(status, [
    total === 0 && "No request runs or waits.", total > shown.length && `These are the oldest ${shown.length} of ${number(total)}.`,
    partial && "The requests of other routers are missing, because their database is unavailable.",
  ].filter(Boolean).join(" "));
}

const callerOf = request => request.door ? `the door of ${request.key}` : request.key;

function rowOf(request) {
  const name = [`request ${request.id.slice(0, 12)} for ${request.model}`, callerOf(request)].filter(Boolean).join(" from ");
  const end = async () => {
    await post(`/mesh/requests/${encodeURIComponent(request.unique_id)}/cancel`, {}).finally(lookAgain);
    return `Ended ${name}.`;
  };
  const button = element("button", { type: "button", textContent: "End", ariaLabel: `End ${name}`, onclick: () => ask(button, failure, end) });
  return element("li", {},
    element("div", {}, element("strong", { textContent: request.model }), hint(), element("code", { textContent: request.id })), button);
}

function update(row, request) {
  const tokens = `${number(request.prompt_tokens)} in, ${number(request.completion_tokens)} out`;
  set(row.querySelector(".hint"),
    [request.state, time(request.seconds), callerOf(request), request.background && "background", tokens].filter(Boolean).join(" · "));
}
