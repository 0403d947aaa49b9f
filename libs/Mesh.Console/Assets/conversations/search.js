// Finds conversations by words in their titles, messages and attached files, in every version.

import { loadLocal } from "./store.js";

const batch = 25, excerpt = { before: 16, length: 90 };

/** Without case and accents. */
const fold = text => text.normalize("NFD").replace(/[\u0300-\u036f]/g, "").normalize("NFC").toLowerCase();

const textOf = ({ content, documents = [], images = [] }) =>
  [content, ...[...documents, ...images].flatMap(({ name, text = "" }) => [name, text])].join("\n");

/** At least `wanted` of the heads that have all words, if so many do. Each gets the `key` and an `excerpt` of its best message. */
export async function search(heads, query, wanted, signal) {
  const words = fold(query).split(/\s+/).filter(Boolean);
  const found = [];
  for (let i = 0; i < heads.length && found.length < wanted && !signal.aborted; i += batch) {
    const loaded = await Promise.all(heads.slice(i, i + batch).map(({ id }) => loadLocal(id)));
    found.push(...loaded.map(conversation => conversation && match(conversation, words)).filter(Boolean));
  }
  return found;
}

/** A little earlier, at a word's start if there is one. */
const startBefore = (text, at) => at <= excerpt.before ? 0 : at - excerpt.before + text.slice(at - excerpt.before, at).search(/\s/) + 1;

function match({ id, title, at, messages, all }, words) {
  const missing = words.filter(word => !fold(title).includes(word));
  if (missing.length === 0) return { id, title, at };
  const hits = [...new Set([...messages, ...all])].map(message => {
    const text = fold(textOf(message));
    return { message, text, words: missing.filter(word => text.includes(word)) };
  });
  if (!missing.every(word => hits.some(hit => hit.words.includes(word)))) return null;
  const best = hits.reduce((a, b) => b.words.length > a.words.length ? b : a);
  const from = startBefore(best.text, best.text.indexOf(best.words[0]));
  return { id, title, at, key: best.message.key, excerpt: (from > 0 ? "…" : "") + textOf(best.message).slice(from, from + excerpt.length) };
}
