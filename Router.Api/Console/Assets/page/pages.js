// The pages of the console, one at a time: the address's fragment names it and, after a slash, what on it is wanted.

import { $ } from "./dom.js";

const names = ["chat", "models", "governance", "selfprompt", "machines", "requests", "learning", "memories", "keys"];

/** A joined machine's door serves only the chat. */
export const isDoor = "door" in document.body.dataset;

const parts = () => location.hash.slice(1).split("/");

export const page = () => names.find(name => !isDoor && name === parts()[0]) ?? "chat";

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
  show();
}

function show() {
  document.body.dataset.page = page();
  for (const name of names) {
    $(name).hidden = name !== page();
    document.querySelector(`#pages [href="#${name}"]`).ariaCurrent = name === page() ? "page" : null;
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
