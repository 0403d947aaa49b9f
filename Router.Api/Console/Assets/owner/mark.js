// Shows who is signed in: a line in the settings with the sign-out, a notice if a sign-in failed, and how to sign in.

import { $, announce, element } from "../page/dom.js";
import { askOwner, dismiss, isDevelopment, isOwner, notice, signOut } from "./session.js";

/** Backticks mark a command. */
const withCode = text => text.split("`").map((textContent, i) => i % 2 ? element("code", { textContent }) : textContent);

/** A line that shows only in a development mesh, to a browser that is not the owner's. */
export function openHint(purpose) {
  const line = element("p", { className: "open-hint" }, ...withCode(`To ${purpose} here, run \`mesh open\` on the mesh's computer.`));
  const draw = () => { line.hidden = isOwner() || !isDevelopment(); };
  document.addEventListener("owner", draw);
  draw();
  return line;
}

export function startOwner() {
  const failure = element("span", { className: "bad", role: "alert" });
  const mark = element("p", { id: "owner" },
    element("strong", { textContent: "Owner" }), element("span", { className: "hint", textContent: "This browser can manage the mesh." }),
    element("button", { type: "button", className: "small", textContent: "Sign out", onclick: leave }), failure);
  const said = element("span", { role: "alert" });
  const banner = element("section", { id: "owner-notice", ariaLabel: "Sign-in" },
    said, element("button", { type: "button", className: "small", textContent: "Dismiss", onclick: dismiss }));
  $("settings-title").after(mark);
  // The dialog would focus its first button, and Enter would sign out.
  if (!$("settings").querySelector("[autofocus]")) $("settings").querySelector("textarea, input, select").autofocus = true;
  document.body.append(banner);
  const purposes = { models: "manage all models", governance: "change settings, approve and halt", machines: "invite and revoke machines" };
  for (const [page, purpose] of Object.entries(purposes)) $(page).querySelector("h2").after(openHint(purpose));
  document.addEventListener("owner", draw);
  addEventListener("hashchange", ask);
  draw();
  ask();

  function ask() {
    if (location.hash && location.hash !== "#chat") askOwner();
  }

  function draw() {
    mark.hidden = !isOwner();
    banner.hidden = !notice() || isOwner();
    said.replaceChildren(...withCode(notice()));
  }

  async function leave() {
    failure.textContent = "";
    try {
      await signOut();
      $("settings").close();
      announce("Signed out.");
    } catch (error) {
      failure.textContent = `You are still signed in. ${error.message}`;
    }
  }
}
