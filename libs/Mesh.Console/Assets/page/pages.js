// The pages of the console, one at a time: the address's fragment names it and, after a slash, what on it is wanted.

import { $ } from "./dom.js";
import { currentUser } from "./user.js";

const names = ["chat", "documents", "models", "governance", "selfprompt", "machines", "requests", "learning", "memories", "keys"];

const forUsers = ["chat", "documents", "requests", "memories"];

/** A user has no tab for these, but links lead there: to their usage, their ratings, and a proposal. */
const linked = ["keys", "learning", "governance"];

let granted = [], drawn = "";

/** A joined machine's door serves only a user's pages. */
export const isDoor = "door" in document.body.dataset;

const parts = () => location.hash.slice(1).split("/");

/** Before the router has said who it is, a page that needs a sign-in shows nothing, and any other is an admin's. */
export const isAdmin = () => !isDoor && (currentUser()?.role ?? "admin") === "admin";

/** Another account of the computer, without a key. It can only chat. */
export const isGuest = () => currentUser()?.role === "guest";

const hasTab = name => isGuest() ? name === "chat" : isAdmin() || forUsers.includes(name) || granted.includes(name);

export const page = () => names.find(name => name === parts()[0] && (hasTab(name) || (!isDoor && !isGuest() && linked.includes(name)))) ?? "chat";

/** Gives a user the tabs of the pages on which their signing key lets them act. */
export function grant(pages) {
  granted = pages;
  onRights();
}

/** What the address asks the page for, as a proposal's hash; empty when nothing. */
export const wanted = () => parts()[1] ?? "";

/** What the address wants of a page goes into its search field. */
export function onWanted(name, field) {
  const take = () => {
    if (page() !== name || !wanted()) return;
    field.value = new URLSearchParams(`text=${wanted()}`).get("text").slice(0, field.maxLength);   // decodes, and never throws
    field.dispatchEvent(new Event("input"));
  };
  addEventListener("hashchange", take);
  take();
}

export function startPages() {
  addEventListener("hashchange", show);
  document.addEventListener("user", onRights);
  show();
}

/** With other rights, the same address can mean another page. */
function onRights() {
  if (document.body.dataset.page !== page()) dispatchEvent(new Event("hashchange"));
  else if (drawn !== rights()) show();
}

const rights = () => `${currentUser()?.role} ${granted}`;

function show() {
  document.body.dataset.page = page();
  document.body.toggleAttribute("data-user", !isAdmin());
  document.body.toggleAttribute("data-guest", isGuest());
  drawn = rights();
  for (const name of names) {
    $(name).hidden = name !== page();
    const tab = document.querySelector(`#pages [href="#${name}"]`);
    tab.ariaCurrent = name === page() ? "page" : null;
    tab.hidden = !hasTab(name);
  }
  const link = $("pages").querySelector("[aria-current]");
  $("pages").scrollLeft = link.offsetLeft - ($("pages").clientWidth - link.offsetWidth) / 2;
}

/**
 * Looks again and again while a page is shown and somebody can see it. `look` returns how many ms until the next time; `begin` runs before the first look.
 * The function that is returned makes it look at once.
 */
export function whileShown(name, look, begin = async () => {}) {
  let isLooking = false;
  let wake = () => {};
  const run = async () => {
    if (isLooking) return wake();
    if (page() !== name || document.hidden) return;
    isLooking = true;
    await begin();
    while (page() === name && !document.hidden) {
      const pause = await look();
      await new Promise(go => {
        wake = go;
        setTimeout(go, pause);
      });
    }
    isLooking = false;
  };
  addEventListener("hashchange", run);
  document.addEventListener("visibilitychange", run);
  run();
  return run;
}
