// The page of models at #models: what the mesh has, and adding more.

import { askExperts, firstExperts, meshStatus, pageSize } from "../experts/experts.js";
import { getText, words } from "../governance/api.js";
import { $, set } from "../page/dom.js";
import { onSearch, pager } from "../page/pager.js";
import { onWanted, page } from "../page/pages.js";
import { startAdd } from "./add.js";
import { startChanges } from "./change.js";
import { startCreate } from "./create.js";
import { startExamples } from "./examples.js";
import { showModels } from "./list.js";
import { startSearch } from "./search.js";
import { suggest } from "./suggest.js";

let pages = null;
let begun = 0;

export function startModels() {
  pages = pager($("model-pages"), pageSize, draw);
  onSearch($("model-search"), () => {
    pages.offset = 0;
    draw();
  });
  onWanted("models", $("model-search"));
  startChanges();
  startAdd(find);
  startSearch(find);
  startCreate();
  startExamples();
  document.addEventListener("experts", draw);
  document.addEventListener("owner", draw);
  addEventListener("hashchange", draw);
}

function find(id) {
  // Its row is the last of all, so it may be on another page.
  if ($("model-search").value === "" && firstExperts()?.total < pageSize) return;
  $("model-search").value = id;
  pages.offset = 0;
}

async function draw() {
  if (page() !== "models") return;
  const mine = ++begun, search = $("model-search").value.trim();
  try {
    const answer = search || pages.offset > 0 ? await askExperts({ search, offset: pages.offset }) : firstExperts();
    if (!answer || mine !== begun) return;
    if (!pages.show(answer.total)) return draw();
    showModels(answer.experts);
    set($("no-models"), answer.total > 0 ? "" : search ? "No model matches." : "None yet.");
    if (firstExperts()) await suggest(firstExperts(), find);
    // What was last known stays while governance is away. The router refuses each change then.
    const notice = meshStatus()?.governance?.lease === "held" ? await getText("/mesh/read-only").catch(() => null) : null;
    if (notice !== null) set($("read-only"), notice);
  } catch (error) {
    set($("no-models"), words(error));
  }
}
