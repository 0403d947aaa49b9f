// A company's sign-in. The router talks to the provider, and the browser comes back with a link that it trades for a session, once.

import { address, subPath, urlOf } from "../page/address.js";
import { $ } from "../page/dom.js";
import { getKey } from "../page/key.js";
import { forget, read, write } from "../page/store.js";
import { currentUser } from "../page/user.js";

const begunName = "company", askAgainName = "ask-account", sessionStart = "mesh-session-", timeout = 30_000;
const isOffered = document.body.dataset.signIn === "company";
const windows = isOffered ? new BroadcastChannel(`mesh${subPath}.company`) : null;
const returned = takeReturn();

export function startCompany(signIn, fail) {
  if (!isOffered) return;
  $("sign-in-company").hidden = false;
  $("sign-in-now").classList.remove("primary");
  $("sign-in-company").querySelector("button").onclick = () => begin().catch(error => fail(error.message));
  windows.onmessage = ({ data: { id, secret } }) => {
    const begun = read(begunName, "sessionStorage");
    if (begun?.id !== id) return;
    forget(begunName, "sessionStorage");
    signIn(secret, begun.remember);
  };
  if (returned) finish(signIn).catch(error => fail(error.message));
}

/** Ends the session at the router, if the credential is one. */
export async function endSession() {
  if (!getKey().startsWith(sessionStart)) return;
  write(askAgainName, true);   // else the provider would sign the next person in as this one
  await ask("DELETE", "session", undefined, { Authorization: `Bearer ${getKey()}` });
}

/** Only a click leaves for the provider, so no failure can loop. A page that is in use stays open, with its draft, beside a new window. */
async function begin() {
  const begun = { id: String(Math.random()), remember: $("sign-in-remember").checked, page: location.hash };
  write(begunName, { ...begun, isWindow: true }, "sessionStorage");   // a new window gets a copy
  const other = currentUser() ? open("", "_blank", "width=520,height=720") : null;
  write(begunName, begun, "sessionStorage");
  try {
    const { url } = await ask("POST", "sign-in", { address, ask_account: read(askAgainName) === true });
    if (other) other.opener = null;
    (other ?? window).location.href = url;
  } catch (error) {
    other?.close();
    throw error;
  }
}

/** It counts only in the tab that began a sign-in. Else a stranger's link could sign this browser in, or put words on its page. */
function takeReturn() {
  if (!/^#(signed-in|sign-in-failed)=/.test(location.hash)) return null;
  const fields = new URLSearchParams(location.hash.slice(1)), begun = read(begunName, "sessionStorage");
  forget(begunName, "sessionStorage");
  history.replaceState(null, "", location.href.split("#")[0] + (begun?.page ?? ""));
  return begun && { ...begun, link: fields.get("signed-in"), failure: fields.get("sign-in-failed") };
}

async function finish(signIn) {
  const { id, remember, isWindow, link, failure } = returned;
  if (!link) {
    write(askAgainName, true);   // it may have been the wrong account
    throw new Error(failure);
  }
  const { secret } = await ask("POST", "session", { link });
  forget(askAgainName);
  if (isWindow) windows.postMessage({ id, secret });
  await signIn(secret, remember);
  if (isWindow) close();
}

async function ask(method, path, body, headers = {}) {
  const response = await fetch(urlOf(`/console/${path}`), {
    method, body: JSON.stringify(body), headers: { ...headers, "Content-Type": "application/json" }, signal: AbortSignal.timeout(timeout),
  }).catch(() => { throw new Error("The router cannot be reached."); });
  const answer = await response.json().catch(() => null);
  if (response.ok) return answer;
  throw new Error(answer?.error?.message ?? `The router answered with status ${response.status}.`);
}
