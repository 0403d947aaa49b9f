// What happened, newest first: who did it, when and why, what it changed, and the proof that the ledger has a version.

import { $, element, saveAs } from "../page/dom.js";
import { get, getText, words } from "./api.js";
import { anchored } from "./anchor.js";
import { utf8 } from "./bytes.js";
import { canonical } from "./canonical.js";
import { affects, differences, showChanges } from "./changes.js";
import { inWords, voteInWords } from "./operations.js";
import { check } from "./proof.js";
import { fill, keep } from "./render.js";
import { showRollback } from "./rollback.js";
import { state } from "./state.js";
import { date } from "./time.js";

const most = 50;   // that are listed
const believed = "The ledger's key is the one this browser first saw. The witness keys and the quorum come from governance. `mesh ledger verify` trusts only the genesis entry.";
const stages = { promoted: "Applied", canary: "Tried on some sessions", undone: "Undone after its canary", lifted: "Applied",
  halt_undo: "Undone by a halt", joined: "A machine joined", revoked: "A machine was revoked" };

export function startHistory() {
  document.addEventListener("governance", () => {
    keep($("history"), state.history.slice(0, most), entry => entry.id ?? `${entry.index} ${entry.proposal}`, make, update);
    $("no-history").hidden = state.history.length > 0;
  });
}

/** A row of a change that took effect has its proposal's hash as `data-proposal`. Only a version has a proof here. */
function make(entry) {
  const item = element("li", { className: "card" }, element("div", { className: "entry" }));
  if (entry.stage === "promoted" && entry.proposal) item.dataset.proposal = entry.proposal;
  if (!entry.version) return item;
  const result = element("p", { className: "result", role: "status" });
  const button = element("button", { type: "button", className: "small", ariaLabel: `Proof of version ${entry.version}` }, "Proof");
  button.onclick = () => prove(entry, button, result);
  item.append(element("div", { className: "row" }, button, result));
  return item;
}

function update(item, entry) {
  if (item.dataset.proposal) showRollback(item, entry.proposal);
  // What a halt undid has the halt's author and reason.
  const { by, proposer = by, reason } = state.history.find(each => entry.halt && each.title && each.halt === entry.halt) ?? entry;
  const { title = stages[entry.stage], operation, time, votes = [], outcome, version, diff = [] } = entry;
  const hasChanges = version && !["canary", "undone"].includes(entry.stage);
  const facts = [date(time / 1000), proposer && `${operation ? "proposed by" : "by"} ${proposer}`, ...votes.map(voteInWords)];
  fill(item.firstChild, [facts, outcome], () => [
    element("h4", { textContent: operation ? `${title}: ${inWords(operation)}` : title }),
    element("p", { className: "hint", textContent: facts.filter(Boolean).join(" · ") }),
    ...[reason, operation?.text, outcome].map(textContent => textContent && element("p", { textContent })),
    hasChanges && showChanges(diff, `Changes of version ${version}`, changesOf(entry)), affects(entry.affects),
  ]);
}

// Governance lists the changes of these settings, because their stored form depends on the configuration's format.
const isVoted = ({ path }) => /^(labels|voted|voters|ensembles|models|shared_memories|alone|extensions|grants)\b/.test(path);
const changesOf = ({ before, after, diff = [] }) =>
  [...differences(before, after).filter(change => change.path !== "version" && !isVoted(change)), ...diff.filter(isVoted)];

async function prove(entry, button, result) {
  result.className = "result";
  try {
    const [proof, text] = await Promise.all([getText(`/ledger/proof/${entry.id.split("/").map(encodeURIComponent).join("/")}`), getText(`/ledger/entry/${entry.index}`)]);
    saveAs(new Blob([proof], { type: "text/plain" }), `${entry.id.replaceAll("/", "-")}.tlog-proof`);
    const found = await verified(entry, proof, JSON.parse(text));
    result.textContent = found.isVerified ? `Verified here: entry ${found.index} of ${found.size}, cosigned by ${found.cosigned} (${found.needed} needed). ${believed}` : `Not verified: ${found.fault}`;
    result.classList.add(found.isVerified ? "good" : "bad");
  } catch (error) {
    result.textContent = `Not verified: ${words(error)}`;
    result.classList.add("bad");
  }
  button.focus();
}

/** The proof is of the entry that is shown, not only of some entry. */
async function verified({ id, after }, proof, logged) {
  if (logged.id !== id) return { fault: "The ledger returned a different entry." };
  if (canonical(logged.body?.configuration) !== canonical(after)) return { fault: "The entry's configuration differs from the one shown here." };
  return check(proof, utf8(canonical(logged)), { log: anchored(state.status), witnesses: state.configuration.nodes.map(node => node.key), liars: state.configuration.policy.witness_liars });
}
