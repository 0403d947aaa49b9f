// The files that were dropped or chosen, as { files: [{ path, read }], skipped: [{ path, cause }] }.
// A path begins with the name of the folder, if it was in one. An entry is a file { name, read } or a folder { name, list }.

import { ruleOf, whyNotSent, whyNotVisited } from "./skip.js";

const maxEntries = 100_000, maxDepth = 64;

export const chosen = list => gather(treeOf([...list], 0));

/** Call it during the event: the browser then takes the items away. */
export function dropped({ items, files }) {
  const entries = [...items].filter(({ kind }) => kind === "file").map(item => item.webkitGetAsEntry());
  return entries.some(entry => entry?.isDirectory) ? gather(entries.filter(Boolean).map(entryOf)) : chosen(files);
}

function treeOf(files, depth) {
  const groups = Map.groupBy(files, file => file.webkitRelativePath.split("/").slice(0, -1)[depth]);
  return [...groups].flatMap(([name, inside]) => name ? { name, list: () => treeOf(inside, depth + 1) }
    : inside.map(file => ({ name: file.name, read: () => file })));
}

function entryOf(entry) {
  const ask = start => new Promise(start).catch(() => { throw new Error(`${entry.fullPath.slice(1)} cannot be read.`); });
  return entry.isFile ? { name: entry.name, read: () => ask(entry.file.bind(entry)) } : { name: entry.name, list };

  async function list() {
    const reader = entry.createReader(), all = [];
    for (let batch; all.length <= maxEntries && (batch = await ask(reader.readEntries.bind(reader))).length > 0;) all.push(...batch);
    return all.map(entryOf);
  }
}

async function gather(roots) {
  const found = { files: [], skipped: [] };
  let seen = 0;
  await walk(roots, "", [], 0);
  return found;

  async function walk(entries, folder, rules, depth) {
    if ((seen += entries.length) > maxEntries || depth > maxDepth)
      throw new Error("The folder has too many files or levels. Add its parts one at a time.");
    const gitignore = entries.find(({ name, read }) => read && name === ".gitignore");
    if (gitignore) rules = [...rules, await ruleOf(folder, gitignore)];
    for (const entry of entries) {
      const path = folder + entry.name + (entry.list ? "/" : "");
      const cause = (folder && whyNotVisited(entry, path, rules))
        || (entry.read && await whyNotSent(entry, folder).catch(() => "unreadable"));
      if (cause) found.skipped.push({ path, cause });
      else if (entry.read) found.files.push({ path, read: entry.read });
      else await walk(await entry.list(), path, rules, depth + 1);
    }
  }
}

/** The one folder that holds them all, if there is one. */
export function folderOf(files) {
  const name = files[0]?.path.split("/")[0];
  return files.every(({ path }) => path.startsWith(`${name}/`)) ? name : undefined;
}
