// Each user has databases and a folder of the browser's storage, so the next person at this browser is shown nothing of theirs.

import { forget, names, read, watch, write } from "./store.js";
import { user } from "./user.js";

const isDoor = "door" in document.body.dataset;
const unwritten = [];   // what was chosen before the user was known
let folder = null;

export const folderOf = id => `of/${encodeURIComponent(id)}/`;

/** With the ids of those who were joined to the user. A machine that was alone at its first visit could not learn its id. */
export const idsOf = ({ id, ids, credential }) => [...new Set([id, ...ids, ...isDoor && credential?.startsWith("machine ") ? ["anybody:"] : []])];

// Migrates to format 44: what is stored without a user goes to the browser's last one, who must be read before the next is noted.
export const lastUser = [read("user", "sessionStorage")?.id, read("user")?.id, [read("chats-users")].flat().at(-1)].find(id => typeof id === "string");
if (lastUser) handOver("", folderOf(lastUser));

export const ownFolder = user.then(found => {
  folder = folderOf(found.id);
  if (!lastUser) handOver("", folder);
  for (const other of idsOf(found).slice(1)) handOver(folderOf(other), folder);
  for (const entry of unwritten.splice(0)) writeOwn(...entry);
  return folder;
});

/** A promise of the name of one of the user's databases. */
export const ownName = name => ownFolder.then(folder => folder + name);

/** As `read`, in the user's folder. Undefined until `ownFolder` is known. */
export const readOwn = (name, storage) => folder === null ? undefined : read(folder + name, storage);

/** As `write`, in the user's folder, once that is known. Undefined forgets the name. */
export function writeOwn(name, value, storage) {
  if (folder === null) unwritten.push([name, value, storage]);
  else if (value === undefined) forget(folder + name, storage);
  else write(folder + name, value, storage);
}

/** As `watch`, in the user's folder. */
export const watchOwn = (name, changed) => ownFolder.then(folder => watch(folder + name, changed));

/** Moves a user's choices. Where both folders have one, the target's counts. */
function handOver(from, to) {
  const move = storage => name => {
    const value = read(from + name, storage);
    if (value !== undefined && (read(to + name, storage) !== undefined || write(to + name, value, storage))) forget(from + name, storage);
  };
  const listed = ["think.", "answer."].flatMap(start => names(from + start)).map(name => name.slice(from.length));
  ["settings", "instruments", "picked", ...listed].forEach(move("localStorage"));
  ["open", "open-draft", "draft"].forEach(move("sessionStorage"));
}
