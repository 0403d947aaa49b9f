// What takes several members, done in one step for the owner. Each act is still signed and recorded on its own.

import { proposalText, resumeText, voteText } from "./acts.js";
import { get, now, send } from "./api.js";
import { parse } from "./note.js";
import { track } from "./sent.js";
import { heldMembers, member, signed, state } from "./state.js";

export const defaultReason = "Decided by the owner in the console.";
const voteHours = 48, undoTries = 30, undoPause = 1000;

const counted = ({ votes = [] }, choice) => votes.filter(vote => vote.choice === choice).length;

const votersLeft = ({ voters = [], votes = [] }) =>
  heldMembers().map(({ name }) => name).filter(name => voters.includes(name) && !votes.some(vote => vote.voter === name));

export const awaitsOwner = proposal => proposal.status === "open" && proposal.deadline > now()
  && counted(proposal, "approve") < proposal.needed && votersLeft(proposal).length > 0;

/** Casts as many votes as the decision needs. Returns the outcome in words. */
export async function decide(hash, choice) {
  const proposal = await get(`/governance/proposals/${hash}`);
  const { status, needed, voters } = proposal;
  const missing = (choice === "approve" ? needed : Math.max(1, voters.length - needed + 1)) - counted(proposal, choice);
  if (missing > 0 && status !== "open") throw new Error(`The proposal is already ${status}.`);
  const names = votersLeft(proposal).slice(0, Math.max(0, missing));
  for (const name of names)
    await send(`/governance/proposals/${hash}/votes`, await signed(voteText(state.configuration.mesh, proposal, choice, name, ""), name));
  return names.length < missing ? "You have voted, but it also needs members whose keys are elsewhere."
    : choice !== "approve" ? "Rejected." : proposal.checks ? "Approved. The checks come before it takes effect." : "Approved.";
}

/** Proposes and approves. The review, the checks and the canary follow as usual, and the Governance page tells of them. */
export async function apply(operation, reason, acceptsLoss = false) {
  const text = proposalText(state.configuration.mesh, member().name, operation, reason.trim() || defaultReason, voteHours, acceptsLoss);
  const { hash } = await send("/governance/proposals", await signed(text));
  track(hash);
  return decide(hash, "approve");
}

/** One order for each member who halted: if two of three did, no two may sign for both. */
export async function resume() {
  const { mesh, halts } = state.status;
  for (const name of new Set(halts.map(halt => halt.requester))) await end(mesh, halts.filter(halt => halt.requester === name));
  return "Resumed.";
}

async function end(mesh, halts) {
  const [first, second] = heldMembers().filter(({ name, roles }) =>
    roles.some(role => ["approver", "oncall", "admin"].includes(role)) && !halts.some(halt => halt.requester === name));
  if (!second) throw new Error("Resuming needs two members who did not halt, and the data folder does not have two such keys.");
  const text = resumeText(mesh, halts.map(halt => halt.id), defaultReason);
  const note = `${await signed(text, first.name)}${parse(await signed(text, second.name)).signatures[0].line}\n`;
  for (let tries = 1; ; tries++) {
    try {
      return await send("/governance/resume", note);
    } catch (error) {
      // A new halt is first recorded, and then it undoes the last changes.
      if (!["not_found", "too_early"].includes(error.code) || tries === undoTries) throw error;
    }
    await new Promise(go => setTimeout(go, undoPause));
  }
}
