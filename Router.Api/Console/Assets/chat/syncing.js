// The switch for syncing, what the user is told before it is turned, and its state.

import { isSynced, onSync, sendHeld, startSync, turnOff, turnOn } from "../conversations/sync.js";
import { $, set } from "../page/dom.js";
import { count } from "../page/format.js";
import { isDoor } from "../page/pages.js";
import { user } from "../page/user.js";

export function startSyncing() {
  onSync(draw);
  $("sync-switch").addEventListener("click", ask);
  $("sync-cancel").addEventListener("click", () => $("sync-dialog").close());
  $("sync-confirm").addEventListener("click", confirm);
  $("sync-held").addEventListener("click", () => sendHeld().catch(error => set($("sync-fault"), error.message)));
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
    : held > 0 ? `The mesh's copy was deleted. Only in this browser: ${count(held, "chat")}.` : "");
  $("sync-held").hidden = held === 0;
  set($("sync-held"), `Sync ${count(held, "chat")} again`);
}

async function ask() {
  const isOn = isSynced(), { credential } = await user;
  set($("sync-title"), isOn ? "Stop syncing your chats?" : "Sync your chats?");
  set($("sync-confirm"), isOn ? "Turn off and delete" : "Turn on");
  set($("sync-told"), "");
  set($("sync-sharers"), isDoor ? "Every person and program on this machine, and on your other devices."
    : credential ? `Everybody who signs in as “${credential}”, or with another key of yours.`
    : "Every person and program on the mesh's computer, because no key is needed there.");
  $("sync-on").hidden = isOn;
  $("sync-off").hidden = !isOn;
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
    await ($("sync-on").hidden ? turnOff($("sync-keep").checked ? progress : null, closed.signal) : turnOn());
    $("sync-dialog").close();
  } catch (error) {
    set($("sync-told"), error.message);
  }
  $("sync-confirm").disabled = false;
}
