// The answers that are being written or followed, at most one for each conversation.

import { isWhole } from "../conversations/conversation.js";
import { save } from "../conversations/store.js";
import { isOnMesh } from "../conversations/sync.js";
import { requestOf } from "../settings/settings.js";
import { begin, finishOf, take, withoutSpeed } from "./chunks.js";
import { follow, sleep } from "./follow.js";
import { release } from "./release.js";
import { chunksOf, sliced } from "./request.js";

const saveEvery = 2000;   // ms; a browser that crashes loses this much of an answer that the router does not keep
const idTimeout = 2000;   // ms that a stopped request waits for the id by which it is cancelled
const syncTimeout = 4000;   // ms for the message of whoever stopped the answer elsewhere

const runs = new Map();   // the conversation's id -> Run

export const runOf = id => runs.get(id);

/** The oldest first. */
export const allRuns = () => [...runs.values()];

/** Reads an answer into a message. When it reads from the start again, it fills a copy, which is shown once it has overtaken the text in view. */
class Run {
  #controller = new AbortController();
  #since = performance.now();
  #saver = setInterval(() => this.save(), saveEvery);
  #earlier;
  #tell;
  #onClosed;

  /** Why no chunk can come for now; else "". */
  trouble = "";

  /** Once it is no longer read. */
  closed = new Promise(done => this.#onClosed = done);

  /** @param earlier the answer that this one continues @param tell gets the run, an event and its detail */
  constructor({ conversation, message, request, earlier, tell }) {
    Object.assign(this, { conversation, message, request, id: message.response });
    this.#earlier = earlier;
    this.#tell = (event, detail) => tell(this, event, detail);
    runs.set(conversation.id, this);
  }

  get #isOver() {
    return runs.get(this.conversation.id) !== this;
  }

  /** The conversation's message of this key. Another tab or device may have replaced it. */
  get shown() {
    const find = messages => messages.findLast(({ key }) => key === this.message.key);
    return find(this.conversation.messages) ?? find(this.conversation.all);
  }

  /** Other devices may still be reading a synced chat's answer. It stays until the chat is deleted, which finds it by the message's id. */
  get #isKept() {
    return isOnMesh(this.conversation.id) && this.message.id !== undefined;
  }

  get #reader() {
    return { signal: this.#controller.signal, restart: () => this.#restart(), onId: id => this.#name(id), onTrouble: text => this.#report(text) };
  }

  ask() {
    begin(this.message, this.request.model, this.#earlier);
    save(this.conversation);
    this.#tell("started", this);
    return this.#read(chunksOf(this.request, this.#reader));
  }

  follow() {
    this.isFollower = true;
    this.#restart();
    withoutSpeed(this.message);
    return this.#read(sliced(follow(this.id, this.#reader)));
  }

  save() {
    if (!this.yieldToWhole()) save(this.conversation, { isQuiet: true });
  }

  stop() {
    if (this.yieldToWhole()) return;
    this.#end("stopped");
    if (this.id) release(this.id, { isKept: this.#isKept });
    setTimeout(() => this.#controller.abort(), this.id ? 0 : idTimeout);
  }

  /** Stops reading. The answer goes on at the router, and its message stays unfinished. */
  leave() {
    this.#close();
    this.#controller.abort();
  }

  /** Stops it without saving. */
  discard() {
    this.leave();
    if (this.id) release(this.id);
  }

  /** A finished message from elsewhere wins. Returns whether the run is over. */
  yieldToWhole() {
    if (!this.#isOver && isWhole(this.shown)) {
      this.leave();
      this.#tell("changed");
    }
    return this.#isOver;
  }

  async #read(chunks) {
    try {
      for await (const chunk of chunks) {
        if (this.yieldToWhole()) return;   // what is still on its way belongs to nobody
        this.message.dropped = chunk.mesh?.dropped_messages || this.message.dropped;
        if (chunk.prompt_progress) this.#tell("read", chunk.prompt_progress);
        else this.#grow(take(this.message, chunk, this.request));
        if (chunk.mesh?.call) this.save();
      }
      await this.#finish(finishOf(this.message));
    } catch (error) {
      // Whoever stopped or deleted it has the text that counts.
      if (error.code === "answer_cancelled" || error.code === "answer_not_found") await sleep(syncTimeout, this.#controller.signal);
      await (this.isLeaving || error.code === "answer_cancelled" ? this.#finish("stopped") : this.#finish("error", error));
    }
  }

  #grow(tokens) {
    if (this.shown !== this.message) {
      this.conversation.merge([this.message]);
      if (this.shown !== this.message) return;
      this.#tell("changed");
    }
    this.#tell("grew", { message: this.message, tokens });
  }

  #restart() {
    this.message = { ...this.message };
    begin(this.message, this.request.model, this.#earlier);
  }

  #name(id) {
    if (this.#isOver) return release(id);
    if (this.id) release(this.id);   // of a request that was refused, and sent again
    this.id = this.message.response = this.shown.response = id;
    save(this.conversation);
  }

  #report(trouble) {
    if (this.#isOver || trouble === this.trouble) return;
    this.trouble = trouble;
    withoutSpeed(this.message);
    this.#tell("trouble");
  }

  async #finish(finish, failure) {
    if (this.yieldToWhole()) return;
    const isSaved = await this.#end(finish, failure);
    if (isSaved && this.id && failure?.status !== 404 && !this.#isKept) release(this.id);
  }

  /** Returns a promise of whether it is saved. */
  #end(finish, failure) {
    const { conversation, message, request, shown } = this;
    this.#close();
    // A router that has died has stored less than it had sent.
    if (shown !== message && (finish === "error" || finish === "stopped")) this.message = shown;
    Object.assign(this.message, { finish, seconds: (performance.now() - this.#since) / 1000 });
    if (failure) this.message.failure = failure.message;
    delete this.message.response;
    conversation.merge([this.message]);
    const saving = save(conversation);
    if (shown !== this.message) this.#tell("changed");
    this.#tell("ended", { conversation, message: this.message, request, failure });
    return saving;
  }

  #close() {
    clearInterval(this.#saver);
    if (!this.#isOver) runs.delete(this.conversation.id);
    this.#tell("trouble");
    this.#onClosed();
  }
}

export const startRun = fields => new Run(fields).ask();

/** Follows an unfinished answer from its start. It may have been asked before a reload, or on another device. */
export function followRun(conversation, message, tell) {
  const continued = conversation.all.find(({ key }) => key === message.continues);
  const earlier = continued?.content || continued?.thought ? continued : undefined;
  const request = { ...requestOf(), model: message.model, continue_final_message: earlier !== undefined };
  const run = new Run({ conversation, message, request, earlier, tell });
  run.follow();
  return run;
}
