// A conversation as JSON. What is read may come from any file, so only known fields of the right type are kept.

import { isImage } from "../images/files.js";
import { Conversation, maxTitle, titleOf } from "./conversation.js";

const text = value => typeof value === "string";
const number = Number.isFinite;
const flag = value => typeof value === "boolean";
const name = value => text(value) && /^[\w-]{1,128}$/.test(value);
export { name as isName };
const maybe = check => value => value === undefined || value === null || check(value);
const listOf = check => value => Array.isArray(value) && value.every(check);
const shape = checks => value => value?.constructor === Object && Object.entries(checks).every(([field, check]) => check(value[field]));

const member = shape({ model: text, result: maybe(text), error: maybe(text), weight: maybe(number) });
const webSource = shape({ url: text, title: maybe(text), number: maybe(number) });
const passage = shape({ number, filename: text, page: maybe(number), heading: maybe(text), text });
const call = shape({
  id: text, name: text, server: maybe(text), tool: maybe(text), arguments: text, status: text, output: maybe(text), isAllowed: maybe(flag),
  sources: maybe(listOf(source => webSource(source) || passage(source))),
});
// An approval names its call by the id.
const calls = value => listOf(call)(value) && value.length > 0 && new Set(value.map(({ id }) => id)).size === value.length;
export const isChoice = shape({
  servers: listOf(shape({ name: text, tools: listOf(text) })), search: flag, collections: maybe(listOf(shape({ id: text, name: text }))),
});
const fields = Object.entries({
  role: value => value === "user" || value === "assistant",
  key: name, parent: name, continues: name, order: number,
  content: text, thought: text, model: text, by: text, id: text, finish: text, stop: text, label: text, reason: text, response: text,
  failure: text, seconds: number, speed: number, limit: number, hasRoom: flag,
  images: listOf(isImage),
  documents: listOf(shape({ name: text, text, pages: maybe(number), warning: maybe(text) })),
  calls: listOf(shape({ id: text, name: text, arguments: text, result: maybe(text) })),
  rounds: listOf(shape({ content: text, thought: maybe(text), calls })), kept: number, sharesRound: flag,
  picked: isChoice, warnings: listOf(text), context: number, dropped: number, searched: listOf(text),
  usage: shape({ prompt_tokens: number, completion_tokens: number, total_tokens: maybe(number) }),
  override: shape({ member: text, reason: text }),
  fallback: shape({ leader: text, model: text }), why: listOf(text),
  parts: listOf(shape({ question: text, expert: maybe(text) })),
  memories: listOf(shape({ id: maybe(name), correction: text })),
  consensus: shape({ model: maybe(text), agreement: maybe(number), members: listOf(member), escalation: maybe(member) }),
  race: shape({ outcome: text, reason: maybe(text), samples: listOf(shape({ replicas: listOf(text), status: text, tokens: number })) }),
});

export const recordOf = ({ id, title, at, leaf, all }) => ({ id, title, at, leaf, messages: all });

/** Null if it is no conversation, or has no message. */
export function readRecord(record) {
  if (!shape({ id: name, title: text, at: number, leaf: maybe(name), messages: Array.isArray })(record)) return null;
  const messages = record.messages.map(readMessage).filter(Boolean);
  if (messages.length === 0) return null;
  messages.forEach((message, i) => {
    if (message.key === undefined) link(message, messages[i - 1]);
    message.order ??= i;
  });
  return new Conversation({ ...record, title: record.title.slice(0, maxTitle) || titleOf(messages[0]), messages });
}

/** A file gets no say in what runs: it neither picks tools nor allows a call. Its collections stay, since the router checks who may search them. */
export function withoutConsent(conversation) {
  for (const message of conversation?.all ?? []) {
    const collections = message.picked?.collections;
    if (collections) message.picked = { servers: [], search: false, collections }; else delete message.picked;
    for (const call of message.rounds?.flatMap(({ calls }) => calls) ?? []) delete call.isAllowed;
  }
  return conversation;
}

/** Null if it is none. */
export function readMessage(value) {
  const message = Object.fromEntries(fields.filter(([field, check]) => check(value?.[field])).map(([field]) => [field, value[field]]));
  return message.role && message.content !== undefined && (message.calls || message.finish !== "tool_calls") ? message : null;
}

/** Earlier releases kept a plain list. The key is a hash (FNV-1a), so reading a list twice adds only what has changed. */
function link(message, before) {
  let hash = 0x811c9dc5;
  for (const character of `${before?.key}${JSON.stringify(message)}`) hash = Math.imul(hash ^ character.codePointAt(0), 0x01000193);
  const order = before ? before.order + 1 : 0;
  Object.assign(message, { key: `${order}-${hash >>> 0}`, parent: before?.key, order });
}
