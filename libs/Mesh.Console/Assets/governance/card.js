// One proposal: what it asks, what it would change, who voted, and what this browser's member may do about it.

import { isOwner } from "../owner/session.js";
import { element } from "../page/dom.js";
import { act } from "./act.js";
import { voteText, withdrawText } from "./acts.js";
import { now, send } from "./api.js";
import { canonical } from "./canonical.js";
import { faultOf, showChecks } from "./checks.js";
import { command } from "./commands.js";
import { showDeployment } from "./deployment.js";
import { learnGrantees } from "./grants.js";
import { showMemories } from "./memories.js";
import { inWords, isLive, voteInWords } from "./operations.js";
import { original } from "./original.js";
import { awaitsOwner, decide } from "./owner.js";
import { showEnded, showPlan } from "./plan.js";
import { fill } from "./render.js";
import { has, heldMembers, member, signed, state } from "./state.js";
import { countdown } from "./time.js";

const names = { deploy_minor: "minor deployment", deploy_major: "major deployment", sandbox_test: "sandbox test", suggest: "suggestion", read_only: "read only" };

const part = (card, name) => card.querySelector(`:scope > .${name}`);

export function cardOf(proposal) {
  const parts = ["badges", "meta", "reason", "offered", "plan", "votes", "checks", "deployment", "actions"].map(className => element("div", { className }));
  return element("li", { className: "card" }, element("h4", { tabIndex: -1, textContent: inWords(proposal.operation) }), ...parts, element("p", { className: "bad", role: "alert" }));
}

export function update(card, proposal) {
  const { hash, status, tier, domain, effective, votes, voters, needed, outcome, effect, checks } = proposal;
  // What may be signed here is drawn from what its proposer signed.
  const { said, fault } = status === "open" ? original(proposal) : {};
  const { operation, proposer, reason, deadline, label, trial, accepts_loss: acceptsLoss } = said ?? proposal;
  const isTainted = label === "external" || label === "quarantined";
  const title = card.querySelector("h4");
  const entitle = () => { if (title.textContent !== inWords(operation)) title.textContent = inWords(operation); };
  entitle();
  learnGrantees(operation, entitle);
  fill(part(card, "badges"), [tier, domain, status, label, trial, acceptsLoss, faultOf(checks)], () => [
    trial && badge("trial"), faultOf(checks) && badge(faultOf(checks), "failed"), acceptsLoss && badge("accepts a loss", "failed"),
    isTainted && badge("contains untrusted text", "failed"), badge(names[tier] ?? tier), domain && domain !== "none" && badge(domain), badge(status, status),
  ]);
  fill(part(card, "meta"), [proposer, status, deadline, effective, hash], () => [
    `By ${proposer} · `, element("code", { textContent: hash.slice(0, 12), title: hash }),
    ...(status === "open" ? [" · ", countdown(deadline), ...(effective > now() ? [" · review: ", countdown(effective)] : [])] : []),
  ]);
  fill(part(card, "reason"), [reason, outcome, effect, said?.operation, trial], () => [
    operation.text && element("blockquote", { textContent: operation.text }),
    element("p", { textContent: reason || "No reason was given." }), ...[outcome, effect].filter(Boolean).map(textContent => element("p", { className: "hint", textContent })),
    trial && element("p", { textContent: `This is a trial: ${proposer} may undo it without a vote, for 14 days after it takes effect.` }),
    said && element("details", {}, element("summary", { textContent: "Signed text" }), element("p", {}, element("code", { textContent: canonical(said.operation) }))),
  ]);
  showMemories(part(card, "offered"), status === "open" ? operation : null);
  fill(part(card, "votes"), [status, votes, voters, needed], () => votesOf(proposal));
  if (isLive(proposal)) showPlan(part(card, "plan"), operation, `Dry run of ${inWords(operation)}`);
  else showEnded(part(card, "plan"), proposal, `Changes of ${inWords(operation)}`);
  showChecks(part(card, "checks"), proposal, acceptsLoss);
  showDeployment(part(card, "deployment"), proposal.deployment);
  fill(part(card, "actions"), [status, member(), isOwner(), votes?.map(vote => vote.voter), said, fault], () => status !== "open" ? []
    : said ? actions(card, { ...proposal, proposer, deadline, domain: isTainted ? "none" : domain })
    : [fault ? element("p", { className: "bad", textContent: `You cannot sign here, because its text in the ledger cannot be verified: ${fault}` })
      : hint("Verifying its text in the ledger.")]);
}

const badge = (textContent, className = "") => element("span", { className: `state ${className}`, textContent });

function votesOf({ status, votes = [], voters = [], needed }) {
  if (!needed) return [];
  const approvals = votes.filter(vote => vote.choice === "approve").length;
  const still = voters.filter(voter => !votes.some(vote => vote.voter === voter));
  return [
    element("progress", { max: needed, value: Math.min(needed, approvals), ariaLabel: "Approvals" }),
    element("p", {}, `${approvals} of ${needed} approvals`, status === "open" && still.length ? ` · may still vote: ${still.join(", ")}` : ""),
    votes.length ? element("ul", {}, ...votes.map(vote => element("li", { className: vote.choice }, voteInWords(vote)))) : null,
  ];
}

function actions(card, proposal) {
  const { hash, proposer, votes = [] } = proposal;
  const told = part(card, "bad");
  const mine = member();
  const submit = async (path, text, name) => {
    await send(`/governance/proposals/${hash}/${path}`, await signed(text, name));
    card.querySelector("h4").focus();   // the buttons go
  };
  const withdraw = act("Withdraw", "", command("withdraw", hash), told, async () => {
    await submit("withdrawal", withdrawText(state.status.mesh, proposal, proposer), proposer);
    return "Withdrawn.";
  });
  const warning = proposal.tier === "deploy_major" &&
    hint(`One rejection ends it${proposal.domain && proposal.domain !== "none" ? `, and ${proposal.domain} is read-only until a vote lifts that` : ""}.`);
  if (isOwner()) {
    const decision = (label, className, choice) => awaitsOwner(proposal) && act(label, className, "", told, async () => {
      const outcome = await decide(hash, choice);
      card.querySelector("h4").focus();
      return outcome;
    });
    return [decision("Approve", "primary", "approve"), decision("Reject", "", "reject"),
      heldMembers().some(({ name }) => name === proposer) && withdraw, awaitsOwner(proposal) && warning];
  }
  if (mine?.name === proposer) return [withdraw, hint("You cannot vote on your own proposal.")];
  const own = votes.find(vote => vote.voter === mine?.name);
  if (own) return [hint(`You voted: ${own.choice}.`)];
  if (mine && !has("approver")) return [hint("Only approvers can vote.")];

  const reason = element("input", { maxLength: 500, ariaLabel: "Reason for your vote (optional)", placeholder: "Reason (optional)" });
  const vote = (label, className, choice, ...words) => act(label, className, command(choice, hash, ...words), told, async () => {
    await submit("votes", voteText(state.status.mesh, proposal, choice, mine.name, reason.value));
    return `Voted: ${choice}.`;
  });
  return [mine && reason, vote("Approve", "primary", "approve"), vote("Reject", "", "reject", "--reason", "..."), !mine && withdraw, warning];
}

const hint = textContent => element("p", { className: "hint", textContent });
