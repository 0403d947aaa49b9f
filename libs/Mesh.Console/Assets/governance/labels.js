// Single values that people decided about: those that are promoted, and overrides of quarantines.

import { $, element } from "../page/dom.js";
import { fill } from "./render.js";
import { state } from "./state.js";
import { countdown, date } from "./time.js";

export function startLabels() {
  document.addEventListener("governance", () => {
    const { promotions = [], overrides = [] } = state.labels ?? {};
    $("no-labels").hidden = promotions.length + overrides.length > 0;
    fill($("promotions"), promotions, () => promotions.map(({ hash, purpose, until }) =>
      item(`Promoted for ${purpose}`, "", hash, [" · ", countdown(until)])));
    fill($("overrides"), overrides, () => overrides.map(({ hash, member, reason, created, used }) =>
      item(`${member} allowed a blocked text once: ${reason}`, "bad", hash, [` · ${date(created)} · ${used ? "used" : "not used yet"}`])));
  });
}

const item = (textContent, className, hash, more) => element("li", { className: "card" },
  element("p", { className, textContent }), element("p", { className: "meta" }, "Text ", element("code", { textContent: hash.slice(0, 12), title: hash }), ...more));
