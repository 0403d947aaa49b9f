// Conversations to a file and back, with all versions and attachments: { format, version, chats: [record with `images` by id] }.

import { dataUrlOf, restore } from "../images/files.js";
import { element } from "../page/dom.js";
import { bytes, count } from "../page/format.js";
import { isFollowable } from "./conversation.js";
import { readRecord, recordOf, withoutConsent } from "./record.js";
import { load, loadLocal, put, tellChange } from "./store.js";

const format = "mesh-chats", version = 1;
const maxBytes = 500e6;   // browsers have no longer string, so a larger export is several files

const imagesOf = ({ all }) => new Map(all.flatMap(({ images = [] }) => images).map(image => [image.id, image])).values();

/** Returns what to tell the user. With `isLocal`, the mesh is not asked for what this browser lacks. */
export async function exportChats(ids, name, isLocal = false) {
  if (ids.length === 0) return "There are no chats to export.";
  let parts = [], size = 0, exported = 0, partial = 0, unfinished = 0, lostImages = 0;
  for (const id of ids) {
    const conversation = await (isLocal ? loadLocal : load)(id);
    if (conversation?.isPartial) partial++;
    if (!conversation?.all.length) continue;
    unfinished += conversation.all.filter(isFollowable).length;
    const images = await Promise.all([...imagesOf(conversation)].map(async image => [image.id, await dataUrlOf(image).catch(() => {})]));
    lostImages += images.filter(([, url]) => !url).length;
    const part = new Blob([JSON.stringify({ ...recordOf(conversation), images: Object.fromEntries(images) })]);
    if (size > 0 && size + part.size > maxBytes / 2) {
      download(parts, name);
      [parts, size] = [[], 0];
    }
    parts.push(size > 0 ? ",\n" : "\n", part);
    size += part.size;
    exported++;
  }
  download(parts, name);
  return [
    `Exported ${count(exported, "chat")}.`, partial > 0 && `Left out in part or whole, because they have not come from the mesh: ${partial}.`,
    unfinished > 0 && `Answers that have not ended, and are exported as far as they have come: ${unfinished}.`,
    lostImages > 0 && `Missing images: ${lostImages}.`,
  ].filter(Boolean).join(" ");
}

function download(parts, name) {
  const file = new Blob([`{"format":"${format}","version":${version},"chats":[`, ...parts, "\n]}\n"], { type: "application/json" });
  const href = URL.createObjectURL(file);
  element("a", { href, download: `${name.replace(/[^\p{L}\p{N}]+/gu, "-").replace(/^-|-$/g, "") || "chat"}.json` }).click();
  setTimeout(() => URL.revokeObjectURL(href), 600_000);
}

/** It only adds, so an old file takes nothing from a chat that went on. Returns what to tell the user, or rejects with the cause. */
export async function importChats(file) {
  const records = await readFile(file);
  let added = 0, known = 0, damaged = 0, lostImages = 0;
  try {
    for (const record of records) {
      const conversation = withoutConsent(readRecord(record));
      if (conversation?.all.length !== (record?.messages?.length ?? 0)) damaged++;
      if (!conversation) continue;
      if (await put(conversation, false, true)) added++; else known++;
      for (const image of imagesOf(conversation))
        if (!await restore(image, record.images?.[image.id])) lostImages++;
    }
  } catch (error) {
    throw new Error(`${error.message} The import stopped after ${added + known} of ${count(records.length, "chat")}.`);
  } finally {
    tellChange();
  }
  return [
    `Imported ${count(added, "chat")}.`, known > 0 && `Already here: ${known}.`,
    damaged > 0 && `Damaged, and left out in part or whole: ${damaged}.`, lostImages > 0 && `Missing images: ${lostImages}.`,
  ].filter(Boolean).join(" ");
}

/** Unlike `file.text()`, it follows a byte order mark. Windows PowerShell saves files in UTF-16. */
const textOf = file => new Promise((resolve, onerror) => {
  Object.assign(new FileReader(), { onload: ({ target }) => resolve(target.result), onerror }).readAsText(file);
});

async function readFile(file) {
  const refuse = why => { throw new Error(`${file.name} ${why}`); };
  if (file.size > maxBytes) refuse(`is larger than the limit of ${bytes(maxBytes)}.`);
  const text = await textOf(file).catch(() => refuse("cannot be read."));
  let content;
  try {
    content = JSON.parse(text);
  } catch {
    refuse("is not JSON, or is cut off.");
  }
  if (content?.format !== format || !Array.isArray(content.chats)) refuse("is not an export of this console's chats.");
  if (content.version !== version) refuse("comes from a newer release. Upgrade the mesh to import it.");
  return content.chats;
}
