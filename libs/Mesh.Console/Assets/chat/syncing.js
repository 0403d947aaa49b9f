// The switch for syncing, what the user is told before it is turned, and its state.

import { fetchAll, isSynced, onSync, sendHeld, startSync, turnOff, turnOn } from "../conversations/sync.js";
import { $, set } from "../page/dom.js";
import { count } from "../page/format.js";
import { isDoor } from "../page/pages.js";
import { user } from "../page/user.js";
import { fetchAnswers } from "./unseen.js";

let action = null, wasOff = false;   // what the dialog's button does: "on", "off" or "held"

export function startSyncing() {
  onSync(draw);
  $("sync-switch").addEventListener("click", () => ask(isSynced() ? "off" : "on"));
  $("sync-cancel").addEventListener("click", () => $("sync-dialog").close());
  $("sync-confirm").addEventListener("click", confirm);
  $("sync-held").addEventListener("click", () => ask("held"));
  startSync();
}

function draw({ isKnown, isOn, isBusy, fault, refusals, held, missing }) {
  const [state, text] = !isOn ? ["off", "Only in this browser"] : fault ? ["waiting", "Waiting for the mesh"]
    : refusals.length > 0 ? ["full", "No room on the mesh"] : missing > 0 ? ["busy", `Fetching ${count(missing, "chat")}…`]
    : isBusy ? ["busy", "Syncing…"] : ["synced", "Synced"];
  $("sync").dataset.state = state;
  set($("sync-state"), text);
  $("sync-switch").hidden = !isKnown;
  set($("sync-switch"), isOn ? "Turn off sync" : "Turn on sync");
  set($("sync-fault"), state === "waiting" ? `${fault} Your chats stay in this browser.`
    : state === "full" ? `Only in this browser: the latest of ${count(refusals.length, "chat")}. ${refusals[0]}`
    : held > 0 ? `Only in this browser: ${count(held, "earlier chat")}.` : "");
  $("sync-held").hidden = held === 0;
  set($("sync-held"), `Sync ${count(held, "earlier chat")}`);
  // Sync was turned on elsewhere, perhaps by another person with the same key. Whoever has chats here must be told.
  if (wasOff && held > 0 && !$("sync-dialog").open) ask("held");
  if (action === "held" && held === 0) $("sync-dialog").close();
  wasOff = isKnown && !isOn;
}

const words = {
  on: ["Sync your chats?", "Turn on", "The mesh then stores this browser's chats with their files, and shows them wherever you sign in."],
  held: ["Sync this browser's earlier chats too?", "Sync them", "Sync is on for this user, so the mesh stores new chats, and shows them on all their devices."],
  off: ["Stop syncing your chats?", "Turn off and delete", ""],
};

async function ask(what) {
  const { credential } = await user;
  action = what;
  ["sync-title", "sync-confirm", "sync-effect"].forEach((id, i) => set($(id), words[what][i]));
  set($("sync-told"), "");
  set($("sync-sharers"), isDoor && credential?.startsWith("machine ") ? "Every program of your account on this machine, and on your other devices."
    : credential ? `Everybody who signs in as “${credential}”, or with another key of yours.`
    : "Every program of your account on the mesh's computer, because it needs no key.");
  $("sync-on").hidden = what === "off";
  $("sync-off").hidden = what !== "off";
  $("sync-keep").checked = true;
  $("sync-dialog").showModal();
  $("sync-cancel").focus();
}

async function confirm() {
  const progress = share => set($("sync-told"), `Copying images: ${Math.round(share * 100)}%`);
  const closed = new AbortController();
  $("sync-dialog").addEventListener("close", () => closed.abort(), { once: true });
  $("sync-confirm").disabled = true;
  set($("sync-told"), "One moment…");
  try {
    if (action === "off" && $("sync-keep").checked) await fetchAll().then(() => fetchAnswers());   // the mesh deletes them too
    await { on: turnOn, held: sendHeld, off: () => turnOff($("sync-keep").checked ? progress : null, closed.signal) }[action]();
    $("sync-dialog").close();
  } catch (error) {
    set($("sync-told"), error.message);
  }
  $("sync-confirm").disabled = false;
}
