// The owner's session, which a link of `mesh open` begins. Its secret is in localStorage, which no other port can read, unlike a cookie.
// The document gets the event "owner" when any of this changes, and the body has the attribute data-owner while the session lasts.

import { urlOf } from "../page/address.js";
import { dropKey } from "../page/key.js";
import { forget, read, watch, write } from "../page/store.js";

const name = "owner", header = "x-mesh-owner", mark = "#owner=", timeout = 30_000;
const isDoor = "door" in document.body.dataset;   // the same port may have been a mesh of its own before
const stored = () => !isDoor && /^[\w-]{1,512}$/.test(read(name) ?? "") ? read(name) : "";

let secret = stored(), known = { development: false, members: [], notice: "" };

export const isOwner = () => known.members.length > 0;

/** Whether this browser has a session's secret, which the router may not have confirmed yet. */
export const hasSession = () => secret !== "";

/** Whether `mesh open` would sign a browser in. */
export const isDevelopment = () => known.development;

/** The names of the members as whom the router signs for this browser. */
export const ownMembers = () => known.members;

/** Why this browser is not signed in, if it expected to be. */
export const notice = () => known.notice;

export const dismiss = () => tell({ notice: "" });

/** The headers of a request. They wait for a sign-in that is under way. */
export const ownerHeaders = () => signingIn.then(headers);

const headers = () => secret ? { [header]: secret } : {};

/** Every response says whether the session still holds. */
export function onResponse(response) {
  if (response.headers.get(header) === String(!isOwner())) askOwner();
}

export async function askOwner() {
  if (isDoor) return;
  await signingIn;
  const sent = secret;
  const answer = await ask("GET", "").catch(error => error.status === 401 ? { development: false, members: [] } : null);
  if (!answer || sent !== secret) return;
  const { development, members } = answer;
  if (members.length > 0) return tell({ development, members, notice: "" });
  const hasEnded = development && secret !== "";
  if (hasEnded) drop();
  tell({ development, members, notice: known.notice || (hasEnded ? "Your sign-in has ended. Run `mesh open` to sign in again." : "") });
}

/** Ends the session at the router, and so in every tab. */
export async function signOut() {
  await ask("DELETE", "/session").catch(error => { if (error.status !== 403) throw error; });
  drop();
  tell({ members: [], notice: "" });
}

function drop() {
  if (stored() === secret) forget(name);   // another tab may have just signed in
  secret = "";
}

/** Signs in with a link of `mesh open` that was pasted, as if it had been opened. False: it is none. */
export function followLink(text) {
  if (isDoor || !text.includes(mark)) return false;
  location.replace(text.slice(text.indexOf(mark)).trim());
  return true;
}

async function takeLink() {
  if (!location.hash.startsWith(mark)) return;
  const link = location.hash.slice(mark.length);
  history.replaceState(null, "", location.href.split("#")[0]);
  if (isDoor) return;
  try {
    ({ secret } = await ask("POST", "/session", { link }));
    write(name, secret);
    dropKey();   // it would go on meaning its own user
    askOwner();   // not awaited, since it waits for this
  } catch (error) {
    tell({ notice: error.status === 401 ? "This link works only at localhost, without a proxy." : error.message });
  }
}

async function ask(method, path, body) {
  const response = await fetch(urlOf(`/mesh/owner${path}`), {
    method, body: JSON.stringify(body), headers: { ...headers(), "Content-Type": "application/json" }, signal: AbortSignal.timeout(timeout),
  }).catch(() => { throw new Error("The router cannot be reached."); });
  const answer = await response.json().catch(() => null), { ok, status } = response;
  if (ok) return answer;
  throw Object.assign(new Error(answer?.error?.message ?? `The router answered with status ${status}.`), { status });
}

function tell(change) {
  const before = JSON.stringify(known);
  known = { ...known, ...change };
  document.body.toggleAttribute("data-owner", isOwner());
  if (JSON.stringify(known) !== before) document.dispatchEvent(new Event("owner"));
}

let signingIn = takeLink();
if (secret) askOwner();
addEventListener("hashchange", () => { signingIn = Promise.all([signingIn, takeLink()]); });
watch(name, () => {
  secret = stored();
  askOwner();
});
