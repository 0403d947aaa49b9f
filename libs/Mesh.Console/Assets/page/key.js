// The credential: an API key, or the session of a company's sign-in. It stays in this browser, or only in this tab.
// The document gets the event "key" when `mesh open` or another tab changes it, and "link" when a sign-in link is opened.

import { subPath } from "./address.js";
import { forget, read, watch, write } from "./store.js";

const place = "door" in document.body.dataset ? "door-" : "";   // the same port may have been a mesh of its own before
const tabName = `${place}key${subPath}`, browserName = `${place}sign-in`, signOutName = "signed-out", mark = "#key=";

/** What a header can carry, and a router would read. */
export const isKey = value => typeof value === "string" && /^[!-~]{1,16384}$/.test(value);

const remembered = () => [read(browserName)].find(isKey) ?? "";

let ofTab = "", ofBrowser = remembered(), linked = "";
try {
  ofTab = [sessionStorage.getItem(tabName)].find(isKey) ?? "";
} catch {
  // Without storage the key lasts as long as the page.
}

export const getKey = () => ofTab || ofBrowser;

export const isRemembered = () => !ofTab;

export function setKey(value, remember) {
  keepInTab(remember ? "" : value);
  ofBrowser = remember ? value : "";
  if (ofBrowser) write(browserName, value);
  else forget(browserName);
}

/** Forgets the credential, and reloads every tab. */
export function forgetKey() {
  write(signOutName, Math.random());
  setKey("", false);
  location.reload();
}

/** Forgets the credential, so that the page serves the owner. */
export function dropKey() {
  if (!getKey()) return;
  setKey("", false);
  tell();
}

export const hasLink = () => linked !== "";

/** The key of the link that was opened last, once. It is not this browser's yet. */
export function takeLinked() {
  const key = linked;
  linked = "";
  return key;
}

/** The key in what somebody pasted, which may be a whole sign-in link. */
export const keyIn = text => text.split(mark).at(-1).trim();

function keepInTab(value) {
  ofTab = value;
  try {
    if (value) sessionStorage.setItem(tabName, value);
    else sessionStorage.removeItem(tabName);
  } catch {
    // As above.
  }
}

const tell = () => document.dispatchEvent(new Event("key"));

function readLink() {
  if (!location.hash.startsWith(mark)) return;
  const key = keyIn(location.hash);
  history.replaceState(null, "", location.href.split("#")[0]);
  if (!isKey(key)) return;
  linked = key;
  document.dispatchEvent(new Event("link"));
}

readLink();
addEventListener("hashchange", readLink);
watch(browserName, () => {
  const before = getKey();
  ofBrowser = remembered();
  if (ofBrowser) keepInTab("");
  if (getKey() !== before) tell();
});
watch(signOutName, () => {
  keepInTab("");
  location.reload();
});
