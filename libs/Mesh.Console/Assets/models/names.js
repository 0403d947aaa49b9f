// From what people type or paste to a model of the hub, and to the id that its expert gets. The router judges the name; this only takes it apart.

import { shortNames } from "./short-names.js";

const most = 64;   // characters of an id
const publicHub = /^(www\.)?(huggingface|hf)\.co$/i;
const isFile = text => /\.gguf$/i.test(text);
const isServer = text => /^server:/i.test(text);

/**
 * `path` is for the router; `name` is the same as hf:OWNER/REPO..., as the router will show it; `isFile` tells whether it means one file or one server.
 * `isLocal`: it is a full path on the mesh's computer.
 * @throws {Error} It names no repository, or is a relative path.
 */
export function readName(typed) {
  const text = shortNames.get(typed.trim().toLowerCase()) ?? typed.trim();
  if (isServer(text)) return { path: text, name: text, isFile: true };
  if (/^(\/|\\\\|[a-z]:[\\/])/i.test(text)) return { path: text, name: text.replaceAll("\\", "/"), isFile: true, isLocal: true };
  // A file of the hub has an owner and a repository before its name.
  if (/^[.~]|\\/.test(text) || /^([^/:]*\/)?[^/:]*\.gguf$/i.test(text))
    throw new Error(`“${text}” is a relative path. Give the file's full path on the mesh's computer.`);
  const isAddress = /^https?:\/\//i.test(text) || publicHub.test(text.split("/")[0]);
  const name = isAddress ? nameOfAddress(text) : text.replace(/^(hf|huggingface):(\/\/)?/i, "");
  const hint = /:\d+(\/|$)/.test(text) ? ` For a running server, write server:${text}` : "";
  if (!/^[^/\s:]+\/[^/\s]/.test(name))
    throw new Error(`“${text}” is not a model of the hub. Use OWNER/REPO, OWNER/REPO:QUANT, or the address of its page.${hint}`);
  return { path: isAddress ? text : `hf:${name}`, name: `hf:${name}`, isFile: isFile(name) };
}

function nameOfAddress(text) {
  const url = URL.parse(/^https?:/i.test(text) ? text : `https://${text}`);
  const steps = (url?.pathname ?? "").split("/").filter(Boolean).map(decoded);
  const [owner, repository, view, revision, ...rest] = steps[0] === "models" && steps.length > 2 ? steps.slice(1) : steps;
  if (!repository) return "";
  const isPinned = ["tree", "blob", "resolve", "raw"].includes(view) && revision;
  const file = url.searchParams.get("show_file_info") ?? (isPinned ? rest : [view, revision, ...rest]).filter(Boolean).join("/");
  return `${owner}/${repository}${isPinned && revision !== "main" ? `@${encodeURIComponent(revision)}` : ""}${file ? `/${file}` : ""}`;
}

function decoded(step) {
  try {
    return decodeURIComponent(step);
  } catch {
    return step;
  }
}

/** As a catalogue names it: after the file, else after the repository and quantization. A number is added where `isTaken` says so, for an id that exists would be replaced. */
export function idOf(name, isTaken) {
  const words = isServer(name) ? name.replace(/^server:(\w+:\/\/)?|(\/v1)?\/?(\?[^#]*)?(?=#|$)/gi, "")
    : isFile(name) ? name.slice(name.lastIndexOf("/") + 1, -".gguf".length) : name.slice(name.indexOf("/") + 1).replace(/-GGUF/gi, "");
  const cut = length => words.toLowerCase().replace(/[^a-z0-9_]/g, "-").replace(/^[-_]+/, "").slice(0, length).replace(/[-_]+$/, "") || "expert";
  let id = cut(most);
  for (let number = 2; isTaken(id); number++) id = `${cut(most - `-${number}`.length)}-${number}`;
  return id;
}
