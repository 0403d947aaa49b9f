// What governance says, who is at this browser, and how both are asked for. Sections redraw on the event "governance".

import { askOwner, isOwner, ownMembers } from "../owner/session.js";
import { get, post, words } from "./api.js";
import { isAble, load } from "./keys.js";
import { sign } from "./note.js";
import { readPools } from "./pools.js";

export const state = { status: null, configuration: null, proposals: [], history: [], labels: null, audits: null, checks: null, failure: "", signer: null, isAble: true };

export const changed = () => document.dispatchEvent(new Event("governance"));

/** Takes what is kept in this browser; a browser that keeps nothing has no key. */
export async function loadSigner() {
  state.isAble = await isAble();
  state.signer = state.isAble ? await load().catch(() => null) : null;
}

/** The member whose key this browser has, or null: nobody's, or not enrolled. */
export const enrolled = () => state.configuration?.members?.find(each => each.key === state.signer?.key.text) ?? null;

/** All members as whom this browser can sign. */
export const heldMembers = () => state.configuration?.members?.filter(each => ownMembers().includes(each.name) || each === enrolled()) ?? [];

/** As whom this browser acts, or null. The owner acts as the admin. */
export const member = () => isOwner() ? heldMembers().find(each => each.roles.includes("admin")) ?? null : enrolled();

/** A note of the text, signed by one of `heldMembers`. The keys of the data folder never leave the router. */
export const signed = async (text, name = member().name) =>
  ownMembers().includes(name) ? (await post("/mesh/owner/signatures", { text, member: name })).note : sign(text, state.signer);

/** Whether this browser's member has one of the roles. */
export const has = (...roles) => roles.some(role => member()?.roles?.includes(role));

export const find = hash => state.proposals.find(proposal => proposal.hash === hash);

/** Another one after each entry of the ledger. */
export const ledgerMark = status => `${status?.version} ${status?.quorum?.size}`;

let running = null;

/** Asks for everything anew; who asks while it runs gets the next answer, which knows of what they just did. */
export async function refresh() {
  const before = running;
  const mine = (async () => {
    await before;
    await ask();
  })();
  running = mine;
  await mine;
  if (running === mine) running = null;
}

async function ask() {
  try {
    const parts = ["status", "proposals", "labels", "audits", "checks"].map(part => get(`/governance/${part}`));
    const [status, { proposals }, labels, audits, checks] = await Promise.all(parts.concat(readPools()));
    if (state.configuration?.version !== status.version) askOwner();   // the members may have changed
    if (ledgerMark(state.status) !== ledgerMark(status)) {
      const [configuration, past] = await Promise.all([get("/governance/configuration?machines=false"), get("/governance/history")]);
      Object.assign(state, { configuration, history: [...past.history, ...past.events ?? []].sort((a, b) => b.index - a.index) });
    }
    Object.assign(state, { status, proposals, labels, audits, checks, failure: "" });
  } catch (error) {
    state.failure = words(error);
  }
  changed();
}
