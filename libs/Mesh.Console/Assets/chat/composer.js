// The question box: Enter asks, Escape stops.

import { unpickLost } from "../documents/picker.js";
import { allExperts, expertOf } from "../experts/experts.js";
import { $, isComposing } from "../page/dom.js";
import { outcomeAt } from "../page/outcome.js";
import { openPicker } from "../tools/picker.js";
import { attaching, hasAttachments, takeAttachments } from "./attachments.js";
import { startDrafts } from "./drafts.js";
import { clear, fail } from "./failure.js";
import { answerAgain, ask, continueAnswer, conversation, isRunning, on, opening, startNew, stop } from "./session.js";
import { canContinue, isAsking } from "./turns.js";

const branches = ["arithmetic", "unix", "lexicon", "geography", "chemistry"];   // of preset:smollm2

export function startComposer() {
  $("ask").addEventListener("submit", event => { event.preventDefault(); submit(); });
  $("question").addEventListener("keydown", event => {
    if (event.key === "Enter" && !event.shiftKey && !isComposing(event)) { event.preventDefault(); submit(); }
  });
  // Send and Stop take each other's place, so the second click of a double click meets the other one.
  $("send").addEventListener("click", event => { if (event.detail > 1) event.preventDefault(); });
  $("stop").addEventListener("click", event => { if (event.detail < 2) stop(); $("question").focus(); });
  for (const button of document.querySelectorAll(".new-chat"))
    button.addEventListener("click", () => { startNew(); $("question").focus(); });
  for (const example of document.querySelectorAll("#welcome .examples button"))
    example.addEventListener("click", () => useExample(example.textContent));
  document.addEventListener("experts", showExamples);
  document.addEventListener("keydown", event => {
    if (event.key !== "Escape" || isComposing(event) || event.defaultPrevented || document.querySelector("dialog[open], :popover-open")) return;
    if ($("chat").hidden || event.target.matches("#chat-search")) return;
    if (isRunning()) stop();
    $("question").focus();
  });

  on("opened", clear);
  for (const event of ["opened", "changed"]) on(event, () => busy(isRunning()));
  on("started", () => { clear(); busy(true); });
  on("ended", ({ message, request, failure }) => {
    busy(false);
    const again = request.continue_final_message ? continueAnswer : answerAgain;
    const act = how => () => { how(message); $("question").focus(); };
    if (failure?.code === "vector_store_not_found")
      return unpickLost(conversation()).then(text => conversation().messages.includes(message) && fail(text, act(again)));
    const goesOn = again !== continueAnswer && (message.content || message.thought) && canContinue(message);
    const hasManyTools = failure?.code === "context_length_exceeded" && failure.param === "tools" && !$("pick-tools").hidden;
    // The cause may be an earlier question, which was refused too.
    const hint = failure?.status === 400 && request.messages.at(-2)?.role === "user" && request.messages.at(-1).role === "user"
      ? " The question before this one was sent too. Edit it to take it back." : "";
    if (failure) fail(failure.message + hint, !isAsking(message) && act(again), goesOn && act(continueAnswer), hasManyTools && openPicker);
  });
  on("fault", fail);
  startDrafts();
  $("question").focus();
}

/** It is asked at once only if nothing was typed. */
function useExample(text) {
  const typed = $("question").value.trimEnd();
  $("question").value = typed ? `${typed}\n${text}` : text;
  if (typed) $("question").dispatchEvent(new Event("input")); else submit();
  $("question").focus();
}

/** The bundled models and the branches answer only questions of their own kinds. */
function showExamples() {
  const hasBranches = branches.every(expertOf);
  const members = allExperts().filter(({ in_mesh }) => in_mesh?.role !== "none" && in_mesh?.role !== "fallback");
  const areToys = members.length > 0 && members.every(({ bundled }) => bundled);
  $("tiny-examples").hidden = $("toys").hidden = hasBranches || !areToys;
  $("usual-examples").hidden = hasBranches || areToys;
  $("branch-examples").hidden = !hasBranches;
}

async function submit() {
  if (attaching()) return await attaching() && submit();
  if (opening()) return opening().then(submit);
  const content = $("question").value.trim();
  if (!content && !hasAttachments()) return;
  if (isRunning()) return outcomeAt($("stop")).fail("An answer is running. Wait for it, or stop it.");
  $("question").value = "";
  $("question").dispatchEvent(new Event("input"));
  ask({ content, ...takeAttachments() });
}

function busy(on) {
  $("send").hidden = on;
  $("stop").hidden = !on;
}
