// Sign-in links. A browser keeps its user until the router has accepted the link's key, and the person has agreed to the change.

import { confirmed } from "../owner/confirm.js";
import { hasSession, signOut } from "../owner/session.js";
import { urlOf } from "../page/address.js";
import { element } from "../page/dom.js";
import { getKey, setKey, takeLinked } from "../page/key.js";
import { askUser, check, isInUse, onSignedIn } from "../page/user.js";

const timeout = 30_000;   // ms
export const wrongKey = "Incorrect API key";   // the router cannot tell a revoked key from one that never was

/** @param fail shows a reason on the sign-in page */
export function startLinks(fail) {
  const take = () => follow(takeLinked(), fail);
  document.addEventListener("link", take);
  take();
}

/** An invitation is traded for the key of a new user. Resolves to { key, found }, or else to { reason }. */
export async function redeem(key, found) {
  if (found.role !== "invitation") return { key, found };
  const response = await fetch(urlOf("/mesh/me/key"), { method: "POST", headers: { Authorization: `Bearer ${key}` }, signal: AbortSignal.timeout(timeout) })
    .catch(() => null);
  const body = await response?.json().catch(() => null);
  return response?.ok ? { key: body.key, ...await check(body.key) } : { reason: body?.error?.message ?? "The router cannot be reached." };
}

async function follow(link, fail) {
  if (!link) return;
  const [offered, present] = await Promise.all([check(link), isInUse() && askPresent()]);
  if (!offered.found) return refuse(offered.reason);
  const isInvitation = offered.found.role === "invitation", hasUser = present && present.role !== "guest";
  // Scanning the code again must not make a second user, and a key of their own must not cost the owner their role.
  if (hasUser && (isInvitation ? getKey() : hasSession() && present.id === offered.found.id)) return askUser();
  if (hasUser && present.id !== offered.found.id && !await agrees(present, isInvitation ? "a new user" : offered.found.name)) return askUser();
  const { key, found, reason } = await redeem(link, offered.found);
  if (!found) return refuse(reason);
  try {
    if (hasSession()) await signOut();
  } catch (error) {
    return refuse(error.message);
  }
  setKey(key, true);
  onSignedIn(found);

  async function refuse(reason) {
    const remaining = present === false ? await askPresent() : present;
    const why = reason.startsWith(wrongKey) ? "This link is no longer valid. Its key may have been revoked or replaced. Ask for a new link." : reason;
    if (remaining) say(`${why} You are still ${nameOf(remaining)}.`);
    else fail(why);
    askUser();
  }
}

const askPresent = async () => (await check(getKey())).found;

const nameOf = ({ role, credential, name }) => role === "guest" ? "a guest" : credential ? `signed in as ${name}` : "the owner";

const agrees = (present, next) => confirmed(`Sign in as ${next}?`,
  `You are ${nameOf(present)}. After the change, what you write here belongs to ${next}, and may show on their devices.`
    + (present.credential ? " To come back, you need your own key or link." : " The command “mesh open” brings you back."),
  "Change user");

function say(text) {
  const dialog = element("dialog", { id: "link-refused", ariaLabel: "The link was refused" },
    element("form", { method: "dialog" }, element("p", { textContent: text }), element("button", { className: "primary", textContent: "Close" })));
  dialog.addEventListener("close", () => dialog.remove());
  document.body.append(dialog);
  dialog.showModal();
}
