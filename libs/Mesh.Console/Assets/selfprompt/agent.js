// How the agent stands, and the button that begins a run.

import { attempt } from "../governance/act.js";
import { get, post } from "../governance/api.js";
import { fill } from "../governance/render.js";
import { length } from "../governance/time.js";
import { $, element } from "../page/dom.js";
import { count } from "../page/format.js";
import { facts } from "../page/tables.js";
import { kindOf, kinds, short } from "./words.js";

const standings = { running: "running", halted: "halted: no runs start until the mesh is resumed", no_lease: "read-only: no runs start without a lease" };

export const showAgent = status => fill($("agent"), status, () => [facts({
  Agent: status.enabled ? `on, as ${status.member}` : "off",
  Mesh: standings[status.mesh] ?? status.mesh,
  Model: `${status.model} (on ${status.endpoint})`,
  "Next check": status.next_seconds === undefined ? "manual only" : `in ${length(status.next_seconds)}`,
  "Budget per run": `${count(status.budget.calls, "call")}, ${count(status.budget.tokens, "token")}, ${length(status.budget.seconds)}`,
  "In progress": count(status.open.length, "run"),
}), status.mesh === "running" ? null : element("p", { className: "bad", textContent: "In this state the agent is paused." })]);

/** `look` shows at once what was begun. */
export function startBegin(look) {
  $("run-kind").replaceChildren(new Option("Everything", ""), ...Object.keys(kinds).map(kind => new Option(kindOf(kind), kind)));
  $("begin").addEventListener("submit", event => {
    event.preventDefault();
    attempt($("begin-run"), $("begin-failure"), begin, look);
  });
}

async function begin() {
  $("begun").textContent = "";
  const kind = $("run-kind").value || undefined;
  const same = (await get("/selfprompt/runs")).runs.find(each => !each.is_over && each.kind === kind);
  if (same) return $("begun").textContent = `This job is already in progress as the run ${short(same.run)}, so it was not started again.`;
  const { run, preview } = await post("/selfprompt/runs", { kind });
  $("begun").textContent = `${short(run)}: ${preview}`;
  return "Started.";
}
