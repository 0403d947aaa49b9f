// Deletes a chat, and brings it back with its draft and its images.

import { tellDeleted } from "../conversations/changes.js";
import { isFollowable } from "../conversations/conversation.js";
import { load, remove, save } from "../conversations/store.js";
import { download, hold, keep, localFileOf } from "../images/files.js";
import { $, element } from "../page/dom.js";
import { takeDraft } from "./drafts.js";
import { runOf } from "./runs.js";
import { conversation, open, startNew, stop } from "./session.js";

const maxUndos = 50;
const doubleClick = { time: 500, distance: 8 };   // ms and pixels

const undos = [];   // { text, undo } of this page's deletions, the latest last
const busy = new Set();   // ids
let last = null;   // the click that deleted

/** After the first click of a double click, the next chat's bin moves under the pointer. The browser then counts the clicks anew. */
function isRepeated({ detail, timeStamp, clientX, clientY }) {
  return detail > 0 && last !== null && timeStamp - last.timeStamp < doubleClick.time
    && Math.hypot(clientX - last.clientX, clientY - last.clientY) < doubleClick.distance;
}

/** Rejects if the chat stays. */
export async function deleteChat(id, click) {
  if (busy.has(id) || click.detail > 1 || isRepeated(click)) return;
  last = click;
  busy.add(id);
  undos.push(await drop(id).finally(() => busy.delete(id)));
  undos.splice(0, undos.length - maxUndos);
  if (!$("talks").offsetWidth) $("talks").showPopover();
  draw()?.focus();
}

async function drop(id) {
  let wasRunning = runOf(id) !== undefined;
  stop(id);   // first: an answer that runs is saved when it is stopped
  if (id === conversation().id) startNew();
  // The mesh deletes its copy at once, so Undo needs all of it here.
  const deleted = await load(id).catch(() => null), messages = deleted?.all ?? [];
  const images = messages.flatMap(message => message.images ?? []);
  const isWhole = deleted && !deleted.isPartial && await Promise.all(images.map(download)).then(() => true, () => false);
  // Another tab may sweep them meanwhile.
  for (const image of images) await localFileOf(image).then(file => file && hold(image, file));
  runOf(id)?.discard();
  await remove(id);
  tellDeleted(messages);
  const restoreDraft = await takeDraft(id);
  if (!deleted) return { text: "Deleted." };
  for (const message of messages.filter(isFollowable)) [wasRunning, message.finish, message.response] = [true, "stopped", undefined];
  return {
    text: `Deleted “${deleted.title}”. ${wasRunning ? "Its answer was stopped. " : ""}${isWhole ? "" : "This browser has only a part of it. "}`,
    undo() {
      save(deleted, { isRevived: true }).then(() => keep(images)).catch(() => {});   // the list says when storage is full
      restoreDraft();
      open(id);
    },
  };
}

/** Shows the latest deletion, and returns its button. */
function draw() {
  const { text = "", undo } = undos.at(-1) ?? {};
  const button = undo && element("button", { type: "button", className: "small", textContent: "Undo", onclick: takeBack });
  $("chats-deleted").replaceChildren(...[text, button].filter(Boolean));
  if (!undo) undos.pop();
  return button;
}

function takeBack({ detail }) {
  if (detail > 1) return;
  last = null;
  undos.pop().undo();
  draw();
  $("question").focus();
}
