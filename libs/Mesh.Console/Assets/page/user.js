// Who uses this page. It serves one user: when another one signs in, it loads anew, so nothing of the first stays on it.
// The document gets the event "user" when any of this changes.

import { hasSession, ownerHeaders } from "../owner/session.js";
import { urlOf } from "./address.js";
import { getKey, hasLink, isRemembered } from "./key.js";
import { forget, read, write } from "./store.js";

const name = "user", slow = 3000, timeout = 30_000, retry = 5000;   // ms
const isDoor = "door" in document.body.dataset, isAsked = "signIn" in document.body.dataset;
const anybody = { id: "anybody:", ids: ["anybody:"], name: "anybody", role: isDoor ? "user" : "admin", credential: null };

let shown = null, onKnown;
let accepted = isAsked || isDoor || getKey() || hasLink() ? null : "";   // the key that requests carry; null makes them wait
let refusal = null, refusedKey = null, shownKey = null, begun = 0, again;

/**
 * { id, ids, name, role, credential }, as /mesh/me has it. Pending while nobody is signed in.
 * Without the router, it is the last user of this credential, or "anybody:" where none is needed.
 */
export const user = new Promise(done => onKnown = done);

/** The user with their present role; null while `user` is pending. */
export const currentUser = () => shown;

/** Whether somebody has used this browser, so that a link would change its user. */
export const isInUse = () => Boolean(getKey() || hasSession() || shown || read(name));

/** Why the page asks for a sign-in: { reason }, which is empty if there was no credential. Null while it does not. */
export const signedOut = () => refusal;

/** The key for a request, once the router has said that it is this page's user's. So nothing polls with a wrong key, or as another user. */
export async function acceptedKey(signal) {
  while (accepted === null) {
    signal?.throwIfAborted();
    const waiting = new AbortController();
    await new Promise(go => {
      document.addEventListener("user", go, { signal: waiting.signal });
      signal?.addEventListener("abort", go, { signal: waiting.signal });
    });
    waiting.abort();
  }
  return accepted;
}

/** A request with this key was refused. Only the router's own word counts, since a service behind it may have said that. */
export function onRefused(key) {
  if (key !== accepted) return;
  accepted = null;
  askUser();
}

/** Asks the router whose key this is: { found }, or else { reason, isRefused }. */
export async function check(key) {
  const headers = { ...(key ? { Authorization: `Bearer ${key}` } : {}), ...await ownerHeaders() };
  const response = await fetch(urlOf("/mesh/me"), { headers, signal: AbortSignal.timeout(timeout) }).catch(() => null);
  const body = await response?.json().catch(() => null);
  if (response?.ok && typeof body?.id === "string") return { found: body };
  const reason = body?.error?.message ?? "The router cannot be reached.";
  return { reason, isRefused: response?.status === 401 || body?.error?.code === "not_admitted" || reason.startsWith("Too many wrong") };
}

/** Asks the router again, after a credential has changed. */
export async function askUser() {
  const mine = ++begun, key = getKey() === refusedKey ? "" : getKey();
  clearTimeout(again);
  if (key !== accepted) accepted = null;
  const late = setTimeout(() => mine === begun && takeLast(key, "The router does not answer yet."), slow);
  const { found, reason, isRefused } = await check(key);
  clearTimeout(late);
  if (mine !== begun) return;
  if (found) return take(found, key);
  if (isRefused) return refuse(key, reason);
  takeLast(key, reason);
  again = setTimeout(askUser, retry);
}

/** After a sign-in, which may have been with the key that was refused before: an expired one can be extended. */
export function onSignedIn(found) {
  [refusedKey, begun] = [null, begun + 1];
  clearTimeout(again);
  take(found, getKey());
}

function take(found, key) {
  write(name, { ...found, of: markOf(key) }, storage());
  show(found, key);
}

function takeLast(key, reason) {
  if (refusal?.isFinal && !key) return;
  const { of, ...last } = read(name, storage()) ?? {};
  if (shown && key === shownKey) show(shown, key);
  else if (of === markOf(key) && typeof last.id === "string") show(last, key);
  else if (!isAsked && !key) show(anybody, key);
  else tell({ reason: key ? reason : "" });
}

function show(found, key) {
  if (shown && shown.id !== found.id) return reload();
  onKnown(shown = Object.assign(shown ?? {}, found));
  accepted = shownKey = key;
  tell(null);
}

/** The page stays behind the sign-in, so that the same user finds their draft again. */
async function refuse(key, reason) {
  accepted = null;
  forget(name, storage());
  if (!key) {
    if (shownKey && !getKey()) return reload();   // another tab has taken the key away
    return tell({ reason: getKey() ? refusal?.reason ?? "" : "", isFinal: true });
  }
  refusedKey = key;
  tell({ reason, isFinal: true });
  if (Object.keys(await ownerHeaders()).length > 0) askUser();   // the owner needs no key
}

function reload() {
  accepted = null;
  location.reload();
}

function tell(why) {
  refusal = why;
  document.dispatchEvent(new Event("user"));
}

const storage = () => isRemembered() ? "localStorage" : "sessionStorage";

/** Tells credentials apart without being one. A page over plain HTTP has no WebCrypto. */
const markOf = key => isDoor && !key ? "door" : [...key].reduce((hash, letter) => Math.imul(hash ^ letter.charCodeAt(0), 16777619), 2166136261);

document.addEventListener("key", () => {
  refusedKey = null;
  askUser();
});
document.addEventListener("owner", askUser);
if (!hasLink() || isInUse()) askUser();   // else signin/link.js goes on
