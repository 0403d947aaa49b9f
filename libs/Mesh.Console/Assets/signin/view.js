// The sign-in page. It takes the place of the whole console while the router accepts no credential of this browser.

import { followLink } from "../owner/session.js";
import { $, set } from "../page/dom.js";
import { isKey, keyIn, setKey } from "../page/key.js";
import { check, currentUser, onSignedIn, signedOut } from "../page/user.js";
import { startCompany } from "./company.js";
import { redeem, startLinks, wrongKey } from "./link.js";

let told = "";

export function startSignIn() {
  $("sign-in-form").addEventListener("submit", event => {
    event.preventDefault();
    if (!followLink($("sign-in-key").value)) return signIn(keyIn($("sign-in-key").value), $("sign-in-remember").checked);
    $("sign-in-key").value = "";
    fail("");
  });
  $("sign-in-local").hidden = !["localhost", "127.0.0.1", "[::1]"].includes(location.hostname);
  startCompany(signIn, fail);
  startLinks(fail);
  document.addEventListener("user", draw);
  draw();
}

function draw() {
  const refusal = signedOut(), isNew = Boolean(refusal) && $("sign-in").hidden;
  $("sign-in").hidden = !refusal;
  document.body.toggleAttribute("data-signed-in", !refusal && currentUser() !== null);
  document.body.toggleAttribute("data-signed-out", Boolean(refusal));
  const reason = refusal?.reason ?? "";
  if (reason !== told && !(reason && $("sign-in-failure").textContent && !told))   // a failed attempt says more than an older key
    fail(reason.startsWith(wrongKey) ? "Your key is no longer valid. It may have been revoked. Ask for a new key or link." : reason);
  told = reason;
  if (!isNew) return;
  for (const dialog of document.querySelectorAll("dialog[open]")) dialog.close();   // a modal one would block the form
  $("sign-in").querySelector("#sign-in-company:not([hidden]) button, input").focus();
}

function fail(reason) {
  set($("sign-in-failure"), reason);
}

/** The key is kept only once the router has accepted it. */
async function signIn(given, remember) {
  if (!isKey(given)) return fail("This is neither a key nor a sign-in link.");
  fail("");
  $("sign-in-now").disabled = true;
  const offered = await check(given), { key, found, reason } = offered.found ? await redeem(given, offered.found) : offered;
  $("sign-in-now").disabled = false;
  if (!found) {
    $("sign-in-key").select();
    return fail(reason.startsWith(wrongKey) ? "This key is not valid. It may be incomplete, or it was revoked." : reason);
  }
  $("sign-in-key").value = "";
  setKey(key, remember);
  onSignedIn(found);
}
