// The page of models at #models: what the mesh has, and adding more.

import { allExperts } from "../experts/experts.js";
import { page } from "../page/pages.js";
import { startAdd } from "./add.js";
import { showModels } from "./list.js";

export function startModels() {
  startAdd();
  document.addEventListener("experts", draw);
  addEventListener("hashchange", draw);
}

function draw() {
  if (page() === "models") showModels(allExperts());
}
