// Each split model as a chain of its stages, in the order in which a token passes them.

import { layersOf, paused } from "../experts/chain.js";
import { fill, keep } from "../governance/render.js";
import { element, set } from "../page/dom.js";
import { bytes, count } from "../page/format.js";
import { hostOf } from "./hosts.js";

export function showChains(list, chains, isBusy) {
  keep(list, chains, ({ id }) => id, rowOf, (row, { id, name, state, pause, stages }) => {
    row.classList.toggle("busy", isBusy(id) && !pause);
    set(row.querySelector("p strong"), name);
    set(row.querySelector("p span"), `split into ${count(stages.length, "stage")} · ${paused(pause) || state}`);
    const parts = stages.map(stage =>
      [hostOf(stage), `${layersOf(stage)} · ${stage.device ? bytes(stage.memory_bytes) : "loading"}`, stage.last_layer - stage.first_layer + 1]);
    fill(row.querySelector("ol"), parts, () => parts.map(stageOf));
  });
}

const rowOf = () => element("div", { className: "split" },
  element("p", {}, element("strong"), " ", element("span", { className: "aside" })), element("ol"));

const stageOf = ([host, facts, layers]) => element("li", { "--layers": layers },
  element("div", {}, element("strong", { textContent: host }), " ", element("span", { className: "aside", textContent: facts })));
