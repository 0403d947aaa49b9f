// A person's own feedback: to download, and to take back.

import { releaseThumbs } from "../chat/feedback.js";
import { call, get } from "../page/client.js";
import { $, element, saveAs } from "../page/dom.js";
import { count } from "../page/format.js";
import { ask, failureLine, hint, section } from "./parts.js";

const route = "/mesh/learning/feedback";

/** `lookAgain` shows at once what is left. */
export function yoursSection(lookAgain) {
  const failure = failureLine();
  const button = (textContent, run) => element("button", { type: "button", textContent, onclick: event => ask(event.currentTarget, failure, run) });
  return section("yours", "Your feedback", element("p", { id: "yours", className: "hint" }),
    element("div", { className: "row" }, button("Download", download), button("Delete…", () => askToForget(lookAgain))), failure);
}

export const showYours = ({ yours }) => { $("yours").textContent = `${count(yours, "rating")} came from you.`; };

/** A plain link would not carry the API key. */
async function download() {
  saveAs(await (await call(route)).blob(), "feedback.jsonl");
  return "Downloaded as feedback.jsonl.";
}

async function askToForget(lookAgain) {
  const { yours } = await get("/mesh/learning");   // what the page shows may be seconds old, or another key's
  const failure = failureLine();
  const now = element("button", { className: "danger", textContent: "Delete" });
  const onsubmit = event => {
    event.preventDefault();
    ask(now, failure, async () => {
      const { lessons } = await (await call(route, { method: "DELETE" })).json();
      dialog.close();
      releaseThumbs();
      $("trial").replaceChildren();
      lookAgain();
      return `Deleted ${count(lessons, "rating")}.`;
    });
  };
  const dialog = element("dialog", { className: "danger", "aria-labelledby": "forget-title", onclose: () => dialog.remove() }, element("form", { method: "dialog", onsubmit },
    element("h2", { id: "forget-title", textContent: "Delete your feedback?" }),
    element("p",
      { textContent: `This removes ${count(yours, "rating")} that came from you. It also removes what was learned from them, and the texts that this router stored.` }),
    hint("It cannot be undone."), failure,
    element("div", { className: "row" }, element("button", { type: "button", textContent: "Cancel", onclick: () => dialog.close() }), now)));
  document.body.append(dialog);
  dialog.showModal();
  return "";
}
