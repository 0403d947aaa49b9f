// The upload into a collection, a few files at a time. It goes on while other pages of the console are shown.

import { element, set } from "../page/dom.js";
import { count } from "../page/format.js";
import { reworded } from "./collections.js";
import { folderOf } from "./gather.js";
import { sendFile } from "./send.js";

const atOnce = 3, maxNames = 20;
const uploads = new Map();   // the collection's id -> Upload

export const uploadOf = id => uploads.get(id) ?? uploads.set(id, new Upload(id)).get(id);

addEventListener("beforeunload", event => { if ([...uploads.values()].some(({ isRunning }) => isRunning)) event.preventDefault(); });

class Upload {
  #id;
  #controller;
  #queue = [];
  #failed = [];   // { file, cause }
  #workers = 0;
  #waiting = 0;
  #total = 0;
  #sent = 0;
  #skipped = [];   // { path, cause }
  #bar = element("progress", { ariaLabel: "Upload" });
  #tally = element("span", { className: "hint" });
  #status = element("p", { role: "status", tabIndex: -1 });
  #causes = element("ul", { className: "bad" });
  #skips = element("ul", { className: "hint" });
  #stop = element("button", { type: "button", className: "small", textContent: "Stop", onclick: () => this.#end("The upload was stopped.") });
  #again = element("button", { type: "button", className: "small", textContent: "Try again", onclick: () => this.#retry() });

  /** Shows its progress, and sends the event "uploaded" when it begins and ends. */
  node = element("div", { className: "upload", hidden: true },
    this.#status, this.#causes, this.#skips, element("div", { className: "row" }, this.#bar, this.#tally, this.#stop, this.#again));

  constructor(id) {
    this.#id = id;
  }

  get isRunning() {
    return this.#workers > 0;
  }

  /** A folder of the collection's own name is its root, so dropping it again replaces its files. */
  add({ files, skipped }, name) {
    const root = folderOf(files) === name ? name.length + 1 : 0;
    this.#start(files.map(file => ({ ...file, path: file.path.slice(root) })), skipped);
  }

  #retry() {
    this.#start(this.#failed.map(({ file }) => file), []);
  }

  #start(files, skipped) {
    if (!this.isRunning) [this.#failed, this.#total, this.#sent, this.#skipped] = [[], 0, 0, []];
    if (!this.isRunning || this.#controller.signal.aborted) this.#controller = new AbortController();
    this.#queue = files.toReversed().concat(this.#queue);
    this.#total += files.length;
    this.#skipped = this.#skipped.concat(skipped);
    this.#skips.replaceChildren(...causesOf(this.#skipped));
    while (this.#workers < atOnce && this.#queue.length > 0) this.#work();
    this.#draw();
    this.node.dispatchEvent(new Event("uploaded", { bubbles: true }));
  }

  async #work() {
    this.#workers++;
    for (let file; file = this.#queue.pop(); this.#draw()) await this.#send(file);
    this.#workers--;
    this.#draw();
    if (!this.isRunning) this.node.dispatchEvent(new Event("uploaded", { bubbles: true }));
  }

  async #send(file) {
    const { signal } = this.#controller, onWait = isWaiting => { this.#waiting += isWaiting ? 1 : -1; this.#draw(); };
    const path = `/mesh/collections/${encodeURIComponent(this.#id)}/files?${new URLSearchParams({ name: file.path })}`;
    try {
      await sendFile("PUT", path, await file.read(), { signal, onWait });
      this.#sent++;
    } catch (error) {
      const cause = signal.aborted ? signal.reason.message : reworded(error).message;
      this.#failed.push({ file, cause });
      // The other files would be refused too.
      if ([401, 403, 404, 429].includes(error.status) || error.code === "quota_exceeded") this.#end(cause);
    }
  }

  #end(cause) {
    for (const file of this.#queue.splice(0).reverse()) this.#failed.push({ file, cause });
    this.#controller.abort(new DOMException(cause, "AbortError"));
  }

  #draw() {
    const { isRunning } = this, failed = this.#failed, done = this.#sent + failed.length, hadFocus = this.node.contains(document.activeElement);
    this.node.hidden = false;
    this.#bar.hidden = this.#tally.hidden = this.#stop.hidden = !isRunning;
    this.#again.hidden = this.#causes.hidden = isRunning || failed.length === 0;
    Object.assign(this.#bar, { max: this.#total || 1, value: done });
    set(this.#tally, `${done.toLocaleString("en")} of ${this.#total.toLocaleString("en")}`);
    set(this.#status, [
      isRunning ? this.#waiting > 0 ? "The mesh asks for a pause. The upload goes on by itself." : "Uploading… Keep this tab open."
        : `Uploaded ${count(this.#sent, "file")}.`,
      !isRunning && failed.length > 0 && `Not uploaded: ${failed.length.toLocaleString("en")}.`,
      this.#skipped.length > 0 && `Skipped: ${this.#skipped.length.toLocaleString("en")}.`,
    ].filter(Boolean).join(" "));
    if (!isRunning) this.#causes.replaceChildren(...causesOf(failed.map(({ file, cause }) => ({ path: file.path, cause }))));
    if (hadFocus && document.activeElement.hidden) this.#status.focus();
  }
}

/** A line for each cause, with the first paths. */
export const causesOf = notes => [...Map.groupBy(notes, ({ cause }) => cause)].map(causeOf);

function causeOf([cause, failures]) {
  const names = failures.slice(0, maxNames).map(({ path }) => path).join(", "), more = failures.length - maxNames;
  return element("li", {}, element("bdi", {}, names), more > 0 ? ` and ${more.toLocaleString("en")} more` : "", `: ${cause}`);
}
