// The page of machines at #machines: how each one does, who may join, and the acts that let them in and put them out. Only the rows that are shown are asked for.

import { get, words } from "../governance/api.js";
import { loadSigner, refresh } from "../governance/state.js";
import { tick } from "../governance/time.js";
import { startMap } from "../map/view.js";
import { $, set } from "../page/dom.js";
import { count } from "../page/format.js";
import { onSearch, pager } from "../page/pager.js";
import { onWanted, page, whileShown } from "../page/pages.js";
import { showGateways, startInvite } from "./invite.js";
import { point, showInvitations, showMachines } from "./list.js";
import { showPairing, startPairing } from "./pairing.js";
import { startRevoke } from "./revoke.js";

const every = 2000, everyMember = 30_000;   // ms between two looks at the machines, and at who is at this browser
const everyAsleep = 10_000;   // ms between two questions to governance while the mesh sleeps
const size = 50;
const failures = { router: "", governance: "" };
let machines = [], gateways = new Map(), pages = null;
let begun = 0, memberSeen = -Infinity, isAskingGovernance = false;
let hosts = {}, chosen = "";   // the workers' host names, and a machine whose row is yet to be shown
let restUntil = 0;

export function startMachines() {
  const anew = () => {
    pages.offset = 0;
    look();
  };
  pages = pager($("machine-pages"), size, look);
  onSearch($("machine-search"), anew);
  for (const id of ["machine-state", "machine-sort"]) $(id).addEventListener("input", anew);
  $("to-invite").addEventListener("click", () => {
    $("invite-title").scrollIntoView();
    $($("invite").hidden ? "invite-title" : "invite-name").focus();
  });
  onWanted("machines", $("machine-search"));
  const lookAgain = whileShown("machines", look, async () => {
    [memberSeen, restUntil] = [-Infinity, 0];
    await loadSigner();
  });
  startMap(id => {
    chosen = id;
    $("machine-search").value = $("machine-state").value = "";
    if (!id) $("machines-title").focus();
    anew();
  });
  startInvite(lookAgain);
  startPairing(lookAgain);
  startRevoke(lookAgain);
  showGateways(null);
  setInterval(() => page() === "machines" && tick($("machines")), 1000);
}

async function look() {
  const mine = ++begun;
  const [sort, order = ""] = $("machine-sort").value.split(" ");
  const query = new URLSearchParams({ search: $("machine-search").value, state: $("machine-state").value, sort, order, offset: pages.offset, limit: size });
  try {
    const answer = await get(`/mesh/machines?${query}&group=computer&at=${encodeURIComponent(chosen)}&wake=false`);
    if (mine !== begun) return every;   // it answers an earlier search
    if (chosen) pages.offset = answer.offset;
    if (!pages.show(answer.total)) return look();
    fail("router", "");
    draw(answer);
    if (chosen) point(chosen);
    chosen = "";
    if (answer.governed) askGovernance(answer.asleep);   // not awaited: the list is live also while governance is slow
  } catch (error) {
    fail("router", words(error));
  }
  return every;
}

function draw({ machines: listed, total, totals, governed, worker_hosts: workerHosts }) {
  [machines, hosts] = [listed, workerHosts];
  showMachines(machines, gateways);
  const states = Object.entries(totals.states).map(([state, number]) => `${number.toLocaleString("en")} ${state}`).join(", ");
  set($("machine-totals"), totals.machines === 0 ? ""
    : `${count(totals.machines, "machine")}: ${states}. `
      + `${count(totals.sessions, "session")} now, ${count(totals.tokens, "token")} in the last minute.`);
  set($("no-machines"), total > 0 ? "" : totals.machines > 0 ? "No machine matches." : "None yet.");
  // A state stays in the list once it was seen: an open list would change under the pointer.
  for (const state of Object.keys(totals.states))
    if (![...$("machine-state").options].some(({ value }) => value === state)) $("machine-state").add(new Option(state, state));
  $("invite").hidden = !governed;
  $("not-governed").hidden = governed;
}

/** A sleeping mesh is seldom asked: a machine that asks to join wakes it. */
async function askGovernance(isAsleep) {
  if (isAskingGovernance || (isAsleep && performance.now() < restUntil)) return;
  isAskingGovernance = true;
  try {
    const only = machines.filter(({ kind }) => kind === "joined").map(({ name }) => name).join(",");
    const isDue = isAsleep ? memberSeen < 0 : performance.now() - memberSeen > everyMember;
    const [known, pairing, owner] = await Promise.all([get(`/governance/machines?${new URLSearchParams({ only: only || "," })}&wake=false`),
      get("/governance/pairing?wake=false"), get("/governance/owner?wake=false"), isDue && refresh()]);
    if (isDue) memberSeen = performance.now();
    restUntil = isAsleep ? performance.now() + everyAsleep : 0;
    gateways = new Map(known.machines.map(machine => [machine.name, hostsOf(machine.gateways)]));
    showMachines(machines, gateways);
    showPairing(pairing, known.gateways.length > 0, owner.member);
    showGateways(known);
    showInvitations(known.invitations);
    fail("governance", "");
  } catch (error) {
    memberSeen = -Infinity;
    fail("governance", `Governance is unavailable: ${words(error)}`);
  }
  isAskingGovernance = false;
}

/** None where the mesh runs on one computer: there is no other way in, and a worker that runs no models is not listed with its host. */
function hostsOf(workers) {
  const all = [...new Set(Object.values(hosts))];
  const isOneComputer = all.length === 1 && !Object.hasOwn(hosts, all[0]);
  return isOneComputer ? [] : [...new Set(workers.map(name => hosts[name] ?? name))];
}

function fail(part, text) {
  failures[part] = text;
  set($("machines-failure"), failures.router || failures.governance);
}
