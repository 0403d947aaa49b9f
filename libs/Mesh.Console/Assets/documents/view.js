// The page of documents at #documents: the user's own collections and the shared ones, or the one that the address names.

import { fill, keep } from "../governance/render.js";
import { failureLine, hint, section } from "../learning/parts.js";
import { confirmed } from "../owner/confirm.js";
import { $, element, set } from "../page/dom.js";
import { page, wanted, whileShown } from "../page/pages.js";
import { allCollections, ask, factsOf, nameOf, pathOf, refreshCollections } from "./collections.js";
import { detailOf } from "./detail.js";
import { formOf } from "./forms.js";
import { folderOf } from "./gather.js";
import { uploadOf } from "./uploads.js";
import { zoneOf } from "./zone.js";

const every = 10_000, whileBusy = 2000;   // ms
const failure = failureLine(), body = element("div", { className: "contents" });
const list = element("ul", { id: "collection-list", className: "entries" }), none = element("p", { className: "hint", role: "status" });
const zone = zoneOf("Drop a folder here to make a collection of it.", addToNew);
let overview, shown = null, begun = 0;

export function startDocuments() {
  const name = element("input", { required: true, maxLength: 200, autocomplete: "off" });
  const form = formOf([element("label", {}, "Or name an empty one", name)], "Create", async () => {
    if (!name.value.trim()) throw new Error("Type a name first.");
    if (ownNamed(name.value.trim())) throw new Error("You already have a collection of this name.");
    location.hash = `documents/${(await create(name.value.trim())).id}`;
    form.reset();
  });
  const all = section("collections", "Collections", none, list);
  const about = hint("A chat can answer from a collection of files, with its sources. A collection is private until you share it.");
  overview = { nodes: [section("new-collection", "New collection", about, zone.node, form), all], title: all.firstChild, drop: zone.drop };
  overview.title.tabIndex = -1;
  $("documents").append(element("h2", { className: "hidden", textContent: "Documents" }), failure, body);
  for (const type of ["dragover", "dragleave", "drop"]) document.addEventListener(type, drag);
  const lookAgain = whileShown("documents", look);
  for (const event of ["owner", "uploaded"]) document.addEventListener(event, lookAgain);
}

function drag(event) {
  if (page() !== "documents" || !event.dataTransfer.types.includes("Files")) return;
  event.preventDefault();
  body.classList.toggle("dropping", event.type === "dragover");
  if (event.type === "drop") shown?.drop(event.dataTransfer);
}

const ownNamed = name => allCollections().find(one => one.mesh.own && one.name === name);

const create = name => ask("/v1/vector_stores", "POST", { name });

async function addToNew(found) {
  const name = folderOf(found.files) ?? "My documents", known = ownNamed(name);
  if (known && !await confirmed(`Add to “${name}”?`, `You already have this collection: ${factsOf(known)}. Files of the same name are replaced.`, "Add"))
    return;
  const { id } = known ?? await create(name);
  uploadOf(id).add(found, name);
  location.hash = `documents/${id}`;
}

async function look() {
  const mine = ++begun, id = wanted();
  const { open, all = [open], fault = "", error } = await fetchWanted(id).catch(error => ({ error }));
  if (mine !== begun || id !== wanted()) return 0;
  set(failure, error?.message ?? fault);
  if (error) return every;
  show(!open ? overview : shown?.id === id ? shown : detailOf(open, look));
  if (open) await shown.update(open); else drawList(all);
  if (id !== wanted()) return 0;
  return all.some(one => one.file_counts.in_progress > 0 || uploadOf(one.id).isRunning) ? whileBusy : every;
}

/** The collection of this id, or else all of them. */
async function fetchWanted(id) {
  try {
    return id ? { open: await ask(pathOf(id)) } : { all: await refreshCollections() };
  } catch (error) {
    if (!id || error.status !== 404) throw error;
    return { all: await refreshCollections(), fault: error.message };
  }
}

function show(view) {
  if (view === shown) return;
  const hadFocus = body.contains(document.activeElement);
  shown = view;
  body.replaceChildren(...view.nodes);
  $("documents").toggleAttribute("data-open", view !== overview);
  if (hadFocus) view.title.focus({ preventScroll: true });
  $("documents").scrollTop = 0;
}

function drawList(all) {
  set(none, all.length > 0 ? "" : "None yet. Those that others share with you appear here too.");
  keep(list, all, ({ id }) => id, () => element("li"), (row, one) => fill(row, [one.name, factsOf(one)], () => [
    element("div", {}, element("a", { href: `#documents/${one.id}`, dir: "auto", "data-act": "open" }, nameOf(one)), hint(factsOf(one))),
  ]), overview.title);
}
