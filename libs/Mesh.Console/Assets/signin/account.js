// The line in the settings that says who is signed in, with the sign-out.

import { isOwner, signOut } from "../owner/session.js";
import { $, set } from "../page/dom.js";
import { forgetKey, getKey } from "../page/key.js";
import { currentUser } from "../page/user.js";
import { endSession } from "./company.js";

export function startAccount() {
  $("sign-out").addEventListener("click", leave);
  $("settings").addEventListener("close", () => set($("sign-out-failure"), ""));
  for (const event of ["user", "owner"]) document.addEventListener(event, draw);
  draw();
}

function draw() {
  const { credential, role } = currentUser() ?? {};
  $("account").hidden = !credential && !isOwner();
  $("sign-out").hidden = !getKey() && !isOwner();   // a door, or a proxy that adds the key
  set($("account-name"), role === "guest" ? "Guest" : credential ?? "Owner");
  set($("account-note"), role === "guest" ? "You can chat. For memories, tools and synced chats, open a sign-in link, or run “mesh open” if the mesh is yours."
    : isOwner() && !credential ? "This browser can manage the mesh." : `Signed in as ${role === "admin" ? "an admin" : "a user"}.`);
}

async function leave() {
  set($("sign-out-failure"), "");
  try {
    if (isOwner()) await signOut();
  } catch (error) {
    return set($("sign-out-failure"), `You are still signed in. ${error.message}`);
  }
  await endSession().catch(() => {});   // only this browser has its secret, and forgets it now
  forgetKey();
}
