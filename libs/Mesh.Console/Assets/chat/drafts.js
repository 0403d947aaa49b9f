// Each chat has its own draft: the text in the box, and the files attached to it. Drafts stay in this browser.

import { hold, isImage, localFileOf } from "../images/files.js";
import { database, resultOf } from "../page/database.js";
import { $ } from "../page/dom.js";
import { ownFolder, ownName, readOwn, writeOwn } from "../page/spaces.js";
import { forget, names, read, write } from "../page/store.js";
import { onAttachments, showAttachments } from "./attachments.js";
import { conversation, on, opening, startNew } from "./session.js";

const maxDrafts = 50, openName = "open-draft";
const fresh = "+";   // the key of a chat without messages; no chat has that id

// The text is in localStorage, which a closing page need not wait for. Files would not fit there.
const storedFiles = database(ownName("drafts"), { files: null });
const drafts = new Map();   // key -> { key, text, files }; it also serves where storage is full or forbidden
let folder = null, shown = { key: null, text: "", files: new Set() }, typedAhead = false;

export function startDrafts() {
  showAttachments(shown.files);
  $("question").addEventListener("input", () => {
    typedAhead = shown.key === null || opening() !== null;
    if (!typedAhead) keepText();
  });
  onAttachments(files => keepFiles([...drafts.values()].find(draft => draft.files === files)));
  for (const event of ["opened", "started", "changed"]) on(event, follow);
  on("deleted", passOn);
  ownFolder.then(name => {
    folder = `${name}draft.`;
    if (!opening()) follow();
  });
}

/** Forgets the draft of a chat that is out of view, and returns the function that brings it back. */
export async function takeDraft(key) {
  const stored = read(folder + key);
  const draft = drafts.get(key) ?? { key, text: textOf(stored), files: new Set(stored?.hasFiles ? await readFiles(key) : []) };
  forgetDraft(key);
  return () => keepDraft(draft);
}

function keepDraft(draft) {
  drafts.set(draft.key, draft);
  note(draft, draft.files.size > 0);
  keepFiles(draft);
}

/** The chat in view was deleted elsewhere. What is in the box was not, and goes to the new chat. */
function passOn() {
  const stored = read(folder + fresh), other = drafts.get(fresh) ?? { text: textOf(stored), files: [] };
  const draft = { key: fresh, text: [other.text, shown.text].filter(Boolean).join("\n"), files: new Set([...other.files, ...shown.files]) };
  const unread = !drafts.has(fresh) && stored?.hasFiles ? readFiles(fresh) : [];
  forgetDraft(shown.key);
  drafts.set(fresh, draft);
  Promise.resolve(unread).then(files => {
    for (const file of files) draft.files.add(file);
    if (shown === draft) showAttachments(draft.files);
    keepDraft(draft);
  });
}

const textOf = stored => typeof stored?.text === "string" ? stored.text : "";

function forgetDraft(key) {
  drafts.delete(key);
  if (read(folder + key)?.hasFiles) storedFiles("readwrite", files => { files.delete(key); }).catch(() => {});
  forget(folder + key);
}

function follow() {
  const key = conversation().messages.length > 0 ? conversation().id : fresh, isFirst = shown.key === null;
  if (key === shown.key && typedAhead) keepText();
  if (folder === null || key === shown.key) return;
  // A reload opens the last stored chat, and a new one is not stored.
  if (isFirst && key !== fresh && readOwn(openName, "sessionStorage") === fresh && read(folder + fresh)) return queueMicrotask(startNew);
  writeOwn(openName, key, "sessionStorage");
  // What was typed while the chat was being opened was meant for it.
  const value = $("question").value, early = isFirst ? [...shown.files] : [];
  const typed = isFirst ? value || takeReleased() : !typedAhead ? "" : value.startsWith(shown.text) ? value.slice(shown.text.length) : value;
  const stored = read(folder + key), isLoaded = drafts.has(key);
  const draft = drafts.get(key) ?? { key, text: textOf(stored), files: isFirst ? shown.files : new Set() };
  drafts.set(key, shown = draft);
  typedAhead = false;
  const text = [draft.text, typed].filter(Boolean).join("\n");
  if (value !== text) $("question").value = text;
  showAttachments(draft.files, !isLoaded && stored?.hasFiles ? readFiles(key) : null);
  if (typed) keepText();
  if (early.length > 0) keepFiles(draft);
}

/** Earlier releases had one draft for a tab. */
function takeReleased() {
  const text = readOwn("draft", "sessionStorage");
  if (text) writeOwn("draft", undefined, "sessionStorage");
  return typeof text === "string" ? text : "";
}

function keepText() {
  typedAhead = false;
  shown.text = $("question").value;
  note(shown, read(folder + shown.key)?.hasFiles);
}

function note({ key, text }, hasFiles) {
  if (!text && !hasFiles) return forget(folder + key);
  const isNew = !read(folder + key);
  write(folder + key, { text, hasFiles, at: Date.now() });
  const all = isNew ? names(folder).map(name => ({ key: name.slice(folder.length), at: read(name)?.at ?? 0 })) : [];
  for (const old of all.sort((a, b) => b.at - a.at).slice(maxDrafts)) forgetDraft(old.key);
}

async function keepFiles(draft) {
  if (!draft || (draft.files.size === 0 && !read(folder + draft.key)?.hasFiles)) return;
  note(draft, draft.files.size > 0);
  const version = draft.version = (draft.version ?? 0) + 1;
  const items = await Promise.all([...draft.files].map(async item => ({ item, file: isImage(item) ? await localFileOf(item) : undefined })));
  if (version === draft.version)
    await storedFiles("readwrite", files => { items.length > 0 ? files.put(items, draft.key) : files.delete(draft.key); }).catch(() => {});
}

async function readFiles(key) {
  const items = await storedFiles("readonly", files => resultOf(files.get(key))).catch(() => null) ?? [];
  for (const { item, file } of items) if (file) hold(item, file);
  return items.map(({ item }) => item);
}
