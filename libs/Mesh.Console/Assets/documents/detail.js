// One collection, at #documents/ID. One that is shared with this user is read-only.

import { attempt } from "../governance/act.js";
import { failureLine, hint } from "../learning/parts.js";
import { confirmed } from "../owner/confirm.js";
import { element, set } from "../page/dom.js";
import { ask, factsOf, nameOf, pathOf } from "./collections.js";
import { filesOf } from "./files.js";
import { searchOf, sharingOf } from "./forms.js";
import { startChatWith } from "./picker.js";
import { uploadOf } from "./uploads.js";
import { zoneOf } from "./zone.js";

/** Returns { id, nodes, title, drop, update }. @param onChange asks for the collections again, and then calls `update` */
export function detailOf(collection, onChange) {
  const { id, mesh: { own } } = collection;
  const title = element("h3", { id: "collection-title", tabIndex: -1, dir: "auto" }), facts = hint(), failure = failureLine();
  const zone = zoneOf("Drop files or a folder here. A file replaces one of the same name.", found => uploadOf(id).add(found, collection.name));
  const chat = element("button", { type: "button", className: "primary", textContent: "Ask in a chat", onclick: () => startChatWith(collection) });
  const remove = element("button", { type: "button", textContent: "Delete", onclick: () => attempt(remove, failure, erase, onChange) });
  const files = filesOf(collection, onChange);
  const head = element("section", { className: "head", "aria-labelledby": title.id },
    element("a", { href: "#documents" }, "All collections"),
    element("div", { className: "row" }, element("div", {}, title, facts), chat, own ? remove : null), failure,
    ...own ? [zone.node, uploadOf(id).node] : [hint("Only its owner can change it.")]);
  const aside = element("div", { className: "part aside" }, searchOf(collection), own ? sharingOf(collection, onChange) : null);
  const refuse = () => set(failure, "Only its owner can add files to this collection.");
  return { id, nodes: [head, aside, files.node], title, drop: own ? zone.drop : refuse, update };

  function update(now) {
    const { passages, embedded, embedder } = (collection = now).mesh;
    const embedding = embedder && embedded < passages ? ` · ${Math.floor(embedded / passages * 100)}% ready for a search by meaning` : "";
    set(title, nameOf(now));
    set(facts, factsOf(now) + embedding);
    return files.look();
  }

  async function erase() {
    const effect = `“${nameOf(collection)}” and its files are deleted from the mesh, also for those with whom it is shared.`;
    if (!await confirmed("Delete this collection?", effect, "Delete")) return "";
    await ask(pathOf(id), "DELETE");
    location.replace("#documents");
    return "The collection is deleted.";
  }
}
