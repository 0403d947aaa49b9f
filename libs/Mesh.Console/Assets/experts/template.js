// Where an expert's model comes from, and its chat template. Both are asked for when somebody opens them: a template may be long.

import { get } from "../page/client.js";
import { element } from "../page/dom.js";

export function template(id) {
  const source = element("p");
  const text = element("pre", { tabIndex: 0, role: "region", ariaLabel: `Chat template of ${id}` });
  const failure = element("p", { className: "bad", role: "alert" });
  const part = element("details", { className: "template" },
    element("summary", {}, "Model and template", element("span", { className: "hidden", textContent: ` of ${id}` })), source, text, failure);
  part.addEventListener("toggle", async () => {
    if (!part.open) return;
    try {
      failure.textContent = "";
      const { experts } = await get(`/mesh/experts?only=${encodeURIComponent(id)}`);
      source.textContent = experts[0]?.source ?? "";
      text.textContent = (await get(`/props?model=${encodeURIComponent(id)}`)).chat_template || "The model has no chat template.";
    } catch (error) {
      text.textContent = "";
      failure.textContent = error.message;
    }
  });
  return part;
}
