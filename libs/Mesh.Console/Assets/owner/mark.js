// The owner's sign-in: a notice if it failed, and how to do it.

import { $, element } from "../page/dom.js";
import { askOwner, dismiss, isDevelopment, isOwner, notice } from "./session.js";

/** Backticks mark a command. */
const withCode = text => text.split("`").map((textContent, i) => i % 2 ? element("code", { textContent }) : textContent);

/** A line that shows only in a development mesh, to a browser that is not the owner's. */
export function openHint(purpose) {
  const line = element("p", { className: "open-hint only-admin" }, ...withCode(`To ${purpose} here, run \`mesh open\` on the mesh's computer.`));
  const draw = () => { line.hidden = isOwner() || !isDevelopment(); };
  document.addEventListener("owner", draw);
  draw();
  return line;
}

export function startOwner() {
  const said = element("span", { role: "alert" });
  const banner = element("section", { id: "owner-notice", ariaLabel: "Sign-in" },
    said, element("button", { type: "button", className: "small", textContent: "Dismiss", onclick: dismiss }));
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
    banner.hidden = !notice() || isOwner();
    said.replaceChildren(...withCode(notice()));
  }
}
