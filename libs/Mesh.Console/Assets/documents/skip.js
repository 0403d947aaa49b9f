// Why an entry of a folder is not uploaded. `mesh docs add` has the same rules, in FolderScan.cs.

const headBytes = 16 << 10;
const dependencies = ["node_modules", "bower_components", "__pycache__", "site-packages", "venv", "__MACOSX"];
const media = /\.(png|jpe?g|gif|webp|bmp|ico|svg|tiff?|heic|avif|psd|mp3|m4a|wav|flac|ogg|aac|mp4|m4v|mov|avi|mkv|webm|ttf|otf|woff2?)$/i;
const binaryDocument = /\.(pdf|doc[xm]?|dotx|ppt[xm]?|ppsx|potx|xls[xm]?|xltx|od[tps]|rtf|epub|msg|pages|numbers)$/i;
const privateKey = /PRIVATE KEY( BLOCK)?-----(\s|\\[rn])*([A-Za-z0-9+/]{40}|[A-Z][\w-]+: )|PRIVATE\+KEY\+\S{40}|PuTTY-User-Key-File-\d: /;
let library;

/** The package is CommonJS, so it needs a `module` to export to. */
async function loadIgnore() {
  const module = globalThis.module = {};
  await import("../lib/ignore/index.js").finally(() => delete globalThis.module);
  return module.exports;
}

/** Resolves to whether this .gitignore excludes a path. @param folder its own path, with the last slash */
export async function ruleOf(folder, gitignore) {
  const ignore = await (library ??= loadIgnore()).catch(() => {
    throw new Error("The page could not load its reader of .gitignore files. Reload it, or use `mesh docs add`.");
  });
  const list = ignore({ ignoreCase: false, allowRelativePaths: true }).add(await (await gitignore.read()).text());
  return path => list.ignores(path.slice(folder.length));
}

export const whyNotVisited = ({ name, list }, path, rules) => name.startsWith(".") ? "hidden"
  : list && dependencies.includes(name) ? "dependencies"
  : rules.some(excludes => excludes(path)) ? "in .gitignore"
  : !list && /^~\$|~$/.test(name) ? "lock or backup file"
  : !list && media.test(name) ? "media or binary" : null;

/** A file that was chosen by itself gets the router's answer, unless it holds a key. */
export async function whyNotSent({ name, read }, isInFolder) {
  const file = await read(), head = new TextDecoder("latin1").decode(await file.slice(0, headBytes).arrayBuffer());
  if (file.size > 0 && binaryDocument.test(name)) return null;
  if (privateKey.test(head.replaceAll("\0", ""))) return "private key";
  const isBinary = head.includes("\0") && !/^(\xff\xfe|\xfe\xff|%PDF)/.test(head);
  return !isInFolder ? null : file.size === 0 ? "empty" : isBinary ? "media or binary" : null;
}
