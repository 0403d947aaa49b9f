// The two side panels. Where there is room they stand beside the conversation; on a narrow page they come over it, as popovers.
// The instruments are closed until they are wanted.

import { $ } from "./dom.js";
import { ownFolder, readOwn, writeOwn } from "./spaces.js";

const hasRoom = panel => getComputedStyle(panel).getPropertyValue("--beside") === "1";

/** The document gets the event "instruments" when this changes. */
export const areInstrumentsOpen = () => document.body.classList.contains("instruments");

export function startPanel() {
  const panel = $("panel");
  let from = null;
  const choose = isOpen => {
    if (isOpen) from = document.activeElement;
    show(isOpen);
    writeOwn("instruments", isOpen);
    if (!isOpen) (from?.isConnected ? from : $("open-panel")).focus();
    else if (from.matches(".token") && !hasRoom(panel)) from.scrollIntoView({ block: "start" });
  };
  panel.addEventListener("wanted", () => choose(true));   // a token was tapped
  $("open-panel").addEventListener("click", () => { choose(!areInstrumentsOpen()); $("close-panel").focus(); });
  $("close-panel").addEventListener("click", () => choose(false));
  document.addEventListener("keydown", event => {
    if (event.key !== "Escape" || !panel.matches(":popover-open")) return;
    event.preventDefault();
    choose(false);
  });
  addEventListener("resize", () => {
    if (hasRoom($("talks"))) $("talks").togglePopover(false);
    show(areInstrumentsOpen() && (hasRoom(panel) || panel.matches(":popover-open")));
  });
  ownFolder.then(() => { if (readOwn("instruments") === true && hasRoom(panel)) show(true); });
}

function show(isOpen) {
  $("panel").togglePopover(isOpen && !hasRoom($("panel")));
  if (isOpen === areInstrumentsOpen()) return;
  document.body.classList.toggle("instruments", isOpen);
  $("open-panel").ariaExpanded = String(isOpen);
  document.dispatchEvent(new Event("instruments"));
}
