// Drawing that disturbs nobody: a part is built again only when what it shows has changed, so a refresh takes no click, no focus and no text away.

const shown = new WeakMap();

/** Fills a node with what `build` returns, when `value` is another than last time. */
export function fill(node, value, build) {
  const text = JSON.stringify(value) ?? "";
  if (shown.get(node) === text) return;
  shown.set(node, text);
  const had = node.contains(document.activeElement) ? document.activeElement.dataset.act : null;
  node.replaceChildren(...build().filter(Boolean));
  if (had) [...node.querySelectorAll("[data-act]")].find(each => each.dataset.act === had)?.focus();
}

/**
 * Keeps one node per item, in the order of the items: `make` builds it once, `update` is called each time.
 * A node that is moved loses focus and selection, so the one that has them stays and the others go around it. If it goes, `heir` gets the focus.
 */
export function keep(list, items, idOf, make, update, heir) {
  const ids = new Set(items.map(idOf));
  const hadFocus = list.contains(document.activeElement);
  for (const node of [...list.children].filter(node => !ids.has(node.dataset.id))) node.remove();
  const nodes = new Map([...list.children].map(node => [node.dataset.id, node]));
  const used = hadFocus ? document.activeElement : getSelection().anchorNode;
  items.forEach((item, i) => {
    const node = nodes.get(idOf(item)) ?? make(item);
    node.dataset.id = idOf(item);
    if (node.parentNode === list && node.contains(used)) while (list.children[i] !== node && node.previousElementSibling) node.after(node.previousElementSibling);
    else if (list.children[i] !== node) list.insertBefore(node, list.children[i] ?? null);
    update(node, item);
  });
  if (hadFocus && !list.contains(document.activeElement)) heir?.focus({ preventScroll: true });
}
