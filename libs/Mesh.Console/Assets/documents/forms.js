// The forms of a collection: a trial search, and who may read it.

import { attempt } from "../governance/act.js";
import { failureLine, hint, section } from "../learning/parts.js";
import { element, set } from "../page/dom.js";
import { count } from "../page/format.js";
import { ask, pathOf } from "./collections.js";
import { placeOf } from "./sources.js";

const maxResults = 5;

/** A form whose outcome is shown below its button. `run` returns that outcome. */
export function formOf(fields, action, run) {
  const button = element("button", { textContent: action }), failure = failureLine(), outcome = hint();
  const onsubmit = event => {
    event.preventDefault();
    attempt(button, failure, async () => {
      set(outcome, "");
      set(outcome, await run() ?? "");
      return outcome.textContent;
    }, () => {});
  };
  return element("form", { onsubmit }, ...fields, button, failure, outcome);
}

export function searchOf({ id }) {
  const query = element("input", { type: "search", required: true, maxLength: 2000, autocomplete: "off" });
  const list = element("ol", { className: "entries found" });
  const form = formOf([element("label", {}, "Question or words", query)], "Search", async () => {
    list.replaceChildren();
    if (!query.value.trim()) return "Type a question first.";
    const { data } = await ask(`${pathOf(id)}/search`, "POST", { query: query.value, max_num_results: maxResults });
    list.replaceChildren(...data.map(({ filename, content, mesh }, i) => element("li", {},
      element("details", { open: i === 0 },
        element("summary", {}, element("bdi", {}, filename), " ", element("bdi", { className: "hint" }, placeOf(mesh))),
        element("p", { dir: "auto" }, content.map(({ text }) => text).join("\n"))))));
    return data.length > 0 ? `${count(data.length, "passage")}, the best first.` : "No passage matches.";
  });
  return section("collection-search", "Try a search", form, list);
}

export function sharingOf({ id, mesh }, onChange) {
  const everybody = element("input", { type: "checkbox", checked: mesh.everybody });
  const users = element("input", { value: mesh.users.join(", "), autocomplete: "off", autocapitalize: "off", spellcheck: false });
  const fields = [
    element("label", { className: "check" }, everybody, "Everybody who is a user of this mesh"),
    element("label", {}, "These users, with commas", users),
  ];
  return section("collection-sharing", "Sharing", hint("Those with whom you share it can search and read its files, but not change them."),
    formOf(fields, "Save sharing", async () => {
      const body = { everybody: everybody.checked, users: users.value.split(",").map(name => name.trim()).filter(Boolean) };
      const { mesh: now } = await ask(`/mesh/collections/${encodeURIComponent(id)}/sharing`, "PUT", body);
      onChange();
      return now.everybody ? "Shared with everybody." : now.users.length > 0 ? `Shared with ${now.users.join(", ")}.` : "Only you can read it.";
    }));
}
