// A question to the agent: its progress, the model's answer, and the causes that code has found.

import { attempt } from "../governance/act.js";
import { get, post } from "../governance/api.js";
import { call } from "../page/client.js";
import { $, element } from "../page/dom.js";
import { causesOf } from "../requests/causes.js";
import { kindOf, short } from "./words.js";

let path;   // of the open question

/** `refresh` shows the runs that a question has started. */
export function startQuestion(refresh) {
  $("question-form").addEventListener("submit", event => {
    event.preventDefault();
    attempt($("question-ask"), $("question-failure"), ask, refresh);
  });
  $("question-stop").addEventListener("click", stop);
  addEventListener("pagehide", stop);
}

// If this fails, the agent ends the question once nobody polls it.
const stop = () => path && call(path, { method: "DELETE", keepalive: true }).catch(() => {});

async function ask() {
  $("question-answer").replaceChildren();
  let view = await post("/selfprompt/questions", { question: $("question-text").value, local_time: localTime() });
  path = `/selfprompt/questions/${view.id}`;
  $("question-stop").hidden = false;
  try {
    while (!view.is_over) {
      $("question-step").textContent = view.steps.at(-1) ?? "";
      view = await get(`${path}?seen=${view.steps.length}`);
    }
  } finally {
    path = undefined;
    if (document.activeElement === $("question-stop")) $("question-text").focus();
    $("question-stop").hidden = true;
    $("question-step").textContent = "";
  }
  $("question-answer").append(
    ...view.answer ? [line(view.answer), hint(`Written by ${view.model}.`)] : [hint(view.error ?? view.notice)],
    ...view.findings ? findings(view.findings) : [],
    ...view.tasks.map(task => hint(`Started run ${short(task.run)}: ${kindOf(task.kind)}`)));
  return view.answer ?? view.error ?? view.notice;
}

const line = text => element("p", {}, text);
const hint = text => element("p", { className: "hint" }, text);
const when = time => new Date(time).toLocaleString(undefined, { dateStyle: "medium", timeStyle: "short" });

const findings = ({ since, until, requests, causes, troubles }) => [
  element("h4", {}, `Measured from ${when(since)} to ${when(until)}`),
  requests ? causesOf({ causes, troubles }) : line("There were no requests."),
];

function localTime() {
  const offset = -new Date().getTimezoneOffset() * 60_000;
  const zone = (offset < 0 ? "-" : "+") + new Date(Math.abs(offset)).toISOString().slice(11, 16);
  return new Date(Date.now() + offset).toISOString().replace("Z", zone);
}
