// The line that says when a joined machine answers without its mesh.

import { $ } from "../page/dom.js";

const note = "The mesh is out of reach, so this computer answers alone, without memories and ratings.";

export const startAlone = () => document.addEventListener("response", ({ detail: headers }) => {
  const text = headers.get("x-mesh-alone") === "true" ? note : "";
  if ($("alone").textContent !== text) $("alone").textContent = text;   // else a screen reader would say it again
});
