// The arrows between the versions of a message.

import { fill } from "../governance/render.js";
import { $, announce, element, iconButton } from "../page/dom.js";
import { conversation, showVersion } from "./session.js";

export function drawVersions(node, message) {
  const versions = conversation().versionsOf(message), at = versions.indexOf(message);
  const arrow = (side, label, to) => iconButton(side, label, () => {
    if (!versions[to]) return;
    const depth = conversation().messages.indexOf(message);
    showVersion(versions[to]);
    $("log").children[depth].querySelector(`[data-act=${side}]`).focus();
    announce(`Version ${to + 1} of ${versions.length}.`);
  }, { "data-act": side, ariaDisabled: String(!versions[to]) });   // a disabled button would lose the focus
  fill(node, versions.map(({ key }) => key), () => versions.length < 2 ? [] : [
    arrow("left", "Previous version", at - 1),
    element("span", { textContent: `${at + 1} / ${versions.length}` }),
    arrow("right", "Next version", at + 1),
  ]);
}
