// Who is at this browser: a key that stays in it, and whether it is enrolled.

import { copyButton } from "../page/clipboard.js";
import { $, element } from "../page/dom.js";
import { command, typed } from "./commands.js";
import { create, forget } from "./keys.js";
import { fill } from "./render.js";
import { changed, enrolled, state } from "./state.js";
import { isName } from "./vkey.js";

let isForgetting = false;

export function startIdentity() {
  document.addEventListener("governance", draw);
  $("key-form").addEventListener("submit", async event => {
    event.preventDefault();
    await make($("member-name").value.trim());
  });
}

async function make(name) {
  $("identity-failure").textContent = "";
  try {
    if (!isName(name)) throw new Error("A name must have at most 128 characters, without spaces or plus signs.");
    state.signer = await create(name);
  } catch (error) {
    $("identity-failure").textContent = error.message;
    return;
  }
  changed();
  $("identity").querySelector("button")?.focus();
}

function draw() {
  const mine = enrolled();
  const key = state.signer?.key.text;
  $("key-form").hidden = !state.isAble || Boolean(key);
  fill($("identity"), [state.isAble, key, mine, Boolean(state.configuration), isForgetting], () => [
    !state.isAble && element("p",
      { textContent: "This browser cannot create Ed25519 keys, or the page was loaded over plain HTTP from another machine. Each action shows the command to run instead." }),
    element("p", { className: "only-owner", textContent: "You are the owner, and sign with the keys in the data folder." }),
    state.isAble && !key && element("p", { className: "not-for-owner" },
      "This browser has no key, so each action shows the command to run instead. A key created here cannot be exported."),
    key && element("p", {}, element("strong", { textContent: state.signer.key.name }), mine ? ` · ${mine.roles?.join(", ") || "no roles"}` : state.configuration ? " · not enrolled yet" : ""),
    key && element("p", { className: "command" }, element("code", { id: "vkey", textContent: key }), copyButton("Copy the verifier key", () => key)),
    key && state.configuration && !mine && element("p", { className: "hint" }, "To enrol: ",
      typed(command("member", "add", state.signer.key.name, "--key", key, "--role", "approver")), " or have an admin propose “Add a member”.",
      " To pair and invite machines too, add --role admin."),
    key && !isForgetting && element("button", { type: "button", className: "small", textContent: "Delete the key", onclick: () => ask(true) }),
    key && isForgetting && element("div", { className: "row" },
      element("button", { type: "button", className: "small", textContent: "Cancel", onclick: () => ask(false) }),
      element("button", { type: "button", className: "small danger", textContent: "Delete permanently", onclick: drop })),
  ]);
}

/** Asks again in its place: what is forgotten cannot be had back. */
function ask(isAsking) {
  isForgetting = isAsking;
  draw();
  $("identity").querySelector(".row button, :scope > button")?.focus();
}

async function drop() {
  await forget().catch(error => { $("identity-failure").textContent = error.message; });
  isForgetting = false;
  state.signer = null;
  changed();
  $("member-name").focus();
}
