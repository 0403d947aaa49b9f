// The line under a long list that says which part of it is shown, and the buttons to the other parts.

import { element, set } from "./dom.js";

/** `go` is called when another part is wanted; `offset` then says where that begins. */
export function pager(node, size, go) {
  let total = 0;
  const last = () => Math.max(0, Math.ceil(total / size) - 1) * size;
  const targets = { First: () => 0, Previous: () => Math.max(0, it.offset - size), Next: () => Math.min(last(), it.offset + size), Last: last };
  const buttons = Object.entries(targets).map(([textContent, target]) => [target, element("button", { type: "button", className: "small", textContent, onclick: () => {
    if (target() === it.offset) return;
    it.offset = target();
    go();
  } })]);
  const range = element("span", { className: "hint" });
  node.append(range, ...buttons.map(([, button]) => button));
  const it = {
    offset: 0,
    /** False: the list has shrunk below this part, so its last one is to be asked for. */
    show(count) {
      total = count;
      if (it.offset > last()) {
        it.offset = last();
        return false;
      }
      node.hidden = total <= size;
      set(range, `${[it.offset + 1, Math.min(total, it.offset + size)].map(number => number.toLocaleString("en")).join("–")} of ${total.toLocaleString("en")}`);
      for (const [target, button] of buttons) button.ariaDisabled = String(target() === it.offset);   // a disabled button would lose the focus
      return true;
    },
  };
  return it;
}

/** Calls `go` when typing pauses, not with every key. */
export function onSearch(field, go) {
  let timer = 0;
  field.addEventListener("input", () => {
    clearTimeout(timer);
    timer = setTimeout(go, 150);
  });
}
