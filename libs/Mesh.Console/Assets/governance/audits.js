// What routers told the ledger of experts' answers, who was found wrong, and how people ruled on disputes.

import { $, element } from "../page/dom.js";
import { table } from "../page/tables.js";
import { command, typed } from "./commands.js";
import { fill } from "./render.js";
import { state } from "./state.js";
import { date } from "./time.js";

const mostFindings = 20;   // of one report; those that failed come first

export function startAudits() {
  document.addEventListener("governance", () => {
    const { reports = [], breaches = [], rulings = [], seeds = [] } = state.audits ?? {};
    $("no-audits").hidden = reports.length > 0;
    const losses = seeds.filter(({ lost }) => lost > 0);
    fill($("breaches"), [breaches, losses], () => [...breaches.map(wrong), ...losses.map(lostSeed)]);
    fill($("audits"), [reports, rulings], () => [
      reports.length > 0 && table("Last report of each router", ["Router", "Reported", "Signed answers", "Audited"], reports.map(row)),
      rulings.length > 0 && element("h4", { textContent: "Rulings on disputes" }),
      rulings.length > 0 && table("Rulings on disputes", ["Expert", "Ruling", "Answers out of tolerance", "By", "When"], rulings.map(ruled)),
    ]);
  });
}

const wrong = ({ expert, entry }) => element("li", { className: "card" },
  element("p", { className: "bad", textContent: `${expert} failed an audit: its answers do not match its declared model.` }),
  element("p", { className: "meta" }, `Entry ${entry}. To release it: `, typed(command("propose", "release", expert, "--reason", "..."))));

const lostSeed = ({ router, lost, last_loss }) => element("li", { className: "card" },
  element("p", { textContent: `${router} lost ${lost === 1 ? "an audit seed" : `${lost} audit seeds`}. Nobody can check which sessions it had to audit in that time.` }),
  element("p", { className: "meta", textContent: `Entry ${last_loss}.` }));

const row = ({ router, created, heads, findings }) => [
  router, date(created / 1000), heads.toLocaleString("en"),
  findings.toSorted((a, b) => Boolean(b.breach) - Boolean(a.breach)).slice(0, mostFindings)
    .map(({ expert, sessions, breach }) => `${expert} ${sessions}${breach ? " (failed)" : ""}`).join(", ")
    .concat(findings.length > mostFindings ? ` and ${findings.length - mostFindings} more` : "") || "–",
];

const verdicts = { honest: "matches its model", breach: "does not match its model", undecided: "undecided" };

const ruled = ({ time, act }) => [act.expert, verdicts[act.verdict] ?? act.verdict, `${act.outside} of ${act.answers}`, act.member, date(time / 1000)];
