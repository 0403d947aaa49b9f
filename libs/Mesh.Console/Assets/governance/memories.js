// The texts of the memories that a proposal names. The ledger has only their hashes.

import { element } from "../page/dom.js";
import { get, now, words } from "./api.js";
import { fill } from "./render.js";

const maxAge = 30;   // seconds; an owner may delete a memory during the vote
const asked = new WeakMap();

/** Without an operation on memories, the node is emptied. */
export async function showMemories(node, operation) {
  const hashes = ["share_memories", "unshare_memories"].includes(operation?.kind) ? operation.hashes : [];
  const last = asked.get(node);
  if (last?.hashes === String(hashes) && now() - last.time < maxAge) return;
  const mine = { hashes: String(hashes), time: now() };
  asked.set(node, mine);
  node.hidden = hashes.length === 0;
  if (last?.hashes !== mine.hashes) fill(node, hashes, () => hashes.length ? [element("p", { className: "hint", textContent: "Loading the texts." })] : []);
  const memories = await Promise.all(hashes.map(read));
  if (asked.get(node) === mine) fill(node, memories, () => memories.map((memory, i) => describe(hashes[i], memory)));
}

const read = hash => get(`/mesh/memories/offers/${encodeURIComponent(hash)}`).catch(error => ({
  failure: error.status === 404 ? "Its text is gone: it was deleted or replaced, or its owner has not offered it." : `Its text cannot be read: ${words(error)}`,
}));

/** A model reads invisible characters, so voters must see them too. */
const visible = text => String(text).replace(/(?![\n\t])[\p{Cc}\p{Cf}]/gu, each => `\\u${each.codePointAt(0).toString(16).padStart(4, "0")}`);

function describe(hash, { failure, question, correction, label, untrusted_machines: mayLeave }) {
  const line = (name, text) => element("p", {}, element("strong", { textContent: `${name}: ` }), visible(text));
  const notes = [`Memory ${hash.slice(0, 12)}`, label && `label ${label}`, mayLeave && "may reach untrusted machines"];
  return element("div", {}, element("p", { className: "hint", textContent: notes.filter(Boolean).join(" · ") }),
    ...(failure ? [element("p", { className: "bad", textContent: failure })] : [line("Question", question), line("Correction", correction)]));
}
