// What came of a click, shown beside its button until the person goes on.

import { announce, element } from "./dom.js";

const gap = 8, lifetime = 10_000;   // px; ms of a success
// A popover lies above an open dialog too. Screen readers get its text from the live regions.
const note = document.body.appendChild(element("p", { id: "outcome", popover: "manual", ariaHidden: "true" }));
let timer = 0;

function hide() {
  clearTimeout(timer);
  note.togglePopover(false);
}

for (const event of ["pointerdown", "keydown", "wheel", "hashchange"]) addEventListener(event, hide, { capture: true, passive: true });

/** Call it at the click, because the button may be gone by the time there is a result. An empty text shows nothing. */
export function outcomeAt(button) {
  const clicked = button.getBoundingClientRect();
  return {
    succeed(text) {
      announce(text);
      if (!text) return;
      show(text, "");
      timer = setTimeout(hide, lifetime);
    },
    /** @param line the page's own place for failures, which is enough if it is in view */
    fail(text, line) {
      if (!line) announce(text);
      else fillUntilLeft(line, text);
      if (!line || !isInView(line)) show(text, "failed");
    },
  };

  function show(textContent, className) {
    hide();
    Object.assign(note, { textContent, className }).togglePopover(true);
    const { left, top, bottom } = button.offsetParent ? button.getBoundingClientRect() : clicked;
    const { offsetWidth: width, offsetHeight: height } = note, within = (at, room) => `${Math.max(gap, Math.min(at, room - gap))}px`;
    const y = top > height + 2 * gap ? top - height - gap : bottom + gap;
    note.style.translate = `${within(left, innerWidth - width)} ${within(y, innerHeight - height)}`;
  }
}

function fillUntilLeft(line, text) {
  line.textContent = text;
  addEventListener("hashchange", () => { if (line.textContent === text) line.textContent = ""; }, { once: true });
}

/** Also false under the header, or behind a dialog. */
function isInView(node) {
  const { left, top, width, height } = node.getBoundingClientRect();
  return node.contains(document.elementFromPoint(left + width / 2, top + height / 2));
}
