// The files that were dropped or chosen, as { files: [{ path, read }], skipped }. A path begins with the name of the folder, if it was in one.

const maxEntries = 100_000, maxDepth = 64;
const media = /\.(png|jpe?g|gif|webp|bmp|ico|svg|tiff?|heic|avif|psd|mp3|m4a|wav|flac|ogg|aac|mp4|m4v|mov|avi|mkv|webm|ttf|otf|woff2?)$/i;

const isSkippedFolder = name => name.startsWith(".") || name === "node_modules";

/** Office keeps a file "~$…" beside an open document. */
const isSkippedFile = name => name.startsWith(".") || name.startsWith("~$") || media.test(name);

/** Only what lies in a folder is skipped. A file that was chosen by itself gets the router's answer. */
export function chosen(list) {
  const files = [], skipped = new Set();
  for (const file of list) {
    const path = file.webkitRelativePath || file.name, names = path.split("/");
    const at = names.findIndex((name, i) => i > 0 && (i < names.length - 1 ? isSkippedFolder : isSkippedFile)(name));
    if (at < 0) files.push({ path, read: () => file }); else skipped.add(names.slice(0, at + 1).join("/"));
  }
  return { files, skipped: skipped.size };
}

/** Call it during the event: the browser then takes the items away. */
export async function dropped({ items, files }) {
  const entries = [...items].filter(({ kind }) => kind === "file").map(item => item.webkitGetAsEntry());
  if (!entries.some(entry => entry?.isDirectory)) return chosen(files);
  const found = { files: [], skipped: 0 };
  let seen = 0;
  for (const entry of entries.filter(Boolean)) await walk(entry, 0);
  return found;

  async function walk(entry, depth) {
    if (++seen > maxEntries || depth > maxDepth) throw new Error("The folder has too many files or levels. Add its parts one at a time.");
    const path = entry.fullPath.slice(1);
    if (depth > 0 && (entry.isFile ? isSkippedFile : isSkippedFolder)(entry.name)) found.skipped++;
    else if (entry.isFile) found.files.push({ path, read: () => new Promise((resolve, reject) => entry.file(resolve, reject)) });
    else {
      const reader = entry.createReader();
      const next = () => new Promise((resolve, reject) => reader.readEntries(resolve, () => reject(new Error(`${path} cannot be read.`))));
      for (let batch; (batch = await next()).length > 0;)
        for (const child of batch) await walk(child, depth + 1);
    }
  }
}

/** The one folder that holds them all, if there is one. */
export function folderOf(files) {
  const name = files[0]?.path.split("/")[0];
  return files.every(({ path }) => path.startsWith(`${name}/`)) ? name : undefined;
}
