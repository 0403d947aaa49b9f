// Asks before something is deleted for good.

import { element } from "../page/dom.js";

/** Resolves to whether the button named `action` was pressed. */
export const confirmed = (title, text, action, dismissal = "Cancel") => new Promise(answer => {
  const dialog = element("dialog", { className: "danger", "aria-labelledby": "confirm-title" }, element("form", { method: "dialog" },
    element("h2", { id: "confirm-title", textContent: title }), element("p", { textContent: text }),
    element("div", { className: "row" },
      element("button", { textContent: dismissal }), element("button", { className: "danger", value: "yes", textContent: action }))));
  dialog.addEventListener("close", () => {
    dialog.remove();
    answer(dialog.returnValue === "yes");
  });
  document.body.append(dialog);
  dialog.showModal();
});
