// A conversation is a tree of messages. Those with the same parent are versions of each other, and one path is in view.
// A whole message never changes: an edit or a continuation is a new one. So two tabs can only add to each other's work.

export const maxTitle = 80;

export const newKey = () => crypto.getRandomValues(new Uint32Array(2)).join("-");

export const isWhole = message => message.role === "user" || message.finish !== undefined;

/** Whether the router has more of an answer. */
export const isFollowable = message => message.response !== undefined && !isWhole(message);

/** These keys, and those of the answers that follow their messages: an answer does not outlast its question. */
export function withAnswers(keys, messages) {
  const all = new Set(keys);
  for (const { key, role, parent } of messages.toSorted((a, b) => a.order - b.order)) if (role === "assistant" && all.has(parent)) all.add(key);
  return all;
}

/** Whether a message is a later state of the one with its key. */
export const isAhead = (message, known) => !known || (!isWhole(known) && (isWhole(message) || sizeOf(message) > sizeOf(known)));

const sizeOf = ({ content, thought, response, rounds = [] }) => content.length + (thought?.length ?? 0) + (response ? 1 : 0)
  + rounds.reduce((sum, round) => sum + sizeOf(round) + round.calls.length + round.calls.filter(call => typeof call.output === "string").length, 0);

export class Conversation {
  #byKey = new Map();
  #children = new Map();   // parent, or undefined for the start -> messages, oldest first

  /** The path in view. */
  messages = [];

  /** @param leaf the key of the last message in view */
  constructor({ id = newKey(), title = "", at = Date.now(), leaf, messages = [] } = {}) {
    Object.assign(this, { id, title, at, leaf });
    this.merge(messages);
  }

  /** Of all versions, each after its parent. */
  get all() {
    return [...this.#byKey.values()].sort((a, b) => a.order - b.order);
  }

  merge(messages) {
    for (const message of messages)
      if (isAhead(message, this.#byKey.get(message.key))) this.#byKey.set(message.key, message);
    this.#children = new Map([undefined, ...this.#byKey.values()].map(parent => [parent, []]));
    for (const message of this.all) this.#children.get(this.#parentOf(message)).push(message);
    this.show(this.leaf);
  }

  remove(messages) {
    for (const { key } of messages) this.#byKey.delete(key);
    this.merge([]);
  }

  /** Adds a message at the end of the path, or as a version of another, and shows it. */
  add(fields, beside) {
    this.at = Date.now();
    const order = Math.max(this.at, (this.all.at(-1)?.order ?? 0) + 1);
    const message = { ...fields, key: newKey(), parent: beside ? beside.parent : this.leaf, order };
    this.leaf = message.key;
    this.merge([message]);
    this.title ||= titleOf(this.messages[0]);
    return message;
  }

  /** Shows the path through a message, and from there the newest versions. */
  show(key) {
    let last = this.#byKey.get(key);
    while (last && this.#heirOf(last)) last = this.#heirOf(last);
    while (this.#children.get(last).length > 0) last = this.#children.get(last).at(-1);
    this.leaf = last?.key;
    this.messages = [];
    for (; last; last = this.#parentOf(last)) this.messages.push(last);
    this.messages.reverse();
  }

  versionsOf(message) {
    return this.#children.get(this.#parentOf(message)).filter(version => !this.#heirOf(version));
  }

  /** A parent is older than its child, so a damaged file cannot make a cycle. */
  #parentOf(message) {
    const parent = this.#byKey.get(message.parent);
    return parent?.order < message.order ? parent : undefined;
  }

  /** The message that continues this one and holds all of it. Then this one is no version of its own. */
  #heirOf(message) {
    return this.#children.get(message).length > 0 ? undefined : this.#children.get(this.#parentOf(message)).findLast(other =>
      other.continues === message.key && other.order > message.order
      && other.content.startsWith(message.content) && (other.thought ?? "").startsWith(message.thought ?? ""));
  }
}

export const titleOf = ({ content, documents, images }) =>
  (content || documents?.[0]?.name || images?.[0]?.name || "").replace(/\s+/g, " ").trim().slice(0, maxTitle) || "Untitled";
