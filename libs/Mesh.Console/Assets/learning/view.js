// The page of learning at #learning: what feedback changed, a question to try it on, and the ways to take it back.

import { words } from "../governance/api.js";
import { get } from "../page/client.js";
import { $, element } from "../page/dom.js";
import { whileShown } from "../page/pages.js";
import { evaluationSection } from "./evaluation.js";
import { changesSection, showStatus, stateSection } from "./status.js";
import { trialSection } from "./trial.js";
import { undoSection } from "./undo.js";
import { showYours, yoursSection } from "./yours.js";

const every = 5000;   // ms between two looks

export function startLearning() {
  const lookAgain = whileShown("learning", look, () => build(() => lookAgain()));
}

/** Once, when the page is first shown. */
function build(lookAgain) {
  if ($("learning").hasChildNodes()) return;
  const part = (...sections) => element("div", { className: "part" }, ...sections);
  const forAdmins = node => {
    node.classList.add("only-admin");
    return node;
  };
  $("learning").append(
    element("h2", { className: "hidden", textContent: "Learning" }), element("p", { id: "learning-failure", className: "bad", role: "alert" }),
    forAdmins(part(changesSection(), trialSection(), evaluationSection())),
    part(forAdmins(stateSection()), yoursSection(lookAgain), forAdmins(undoSection())));
}

async function look() {
  let failure = "";
  try {
    const status = await get("/mesh/learning");
    showStatus(status);
    showYours(status);
  } catch (error) {
    failure = `Failed to load the learning status: ${words(error)}`;
  }
  if ($("learning-failure").textContent !== failure) $("learning-failure").textContent = failure;   // else it is read out at every look
  return every;
}
