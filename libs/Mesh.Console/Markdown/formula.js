// The outline (see patch.js) of a formula. It shows its source until it is set, and for good if it cannot be.

import { element } from "../page/dom.js";
import { background, latest } from "./background.js";
import { runs } from "./runs.js";

const maxLength = 4000;
const longLength = 40;   // from here on, one within a line may be wider than a phone
const stylesTimeout = 60_000;
const namespaces = { span: "http://www.w3.org/1999/xhtml", svg: "http://www.w3.org/2000/svg", math: "http://www.w3.org/1998/Math/MathML" };
const allowedTags = /^(span|svg|path|line|semantics|annotation|m(?!eta|arquee)[a-z]+)$/;
const typeset = background("markdown/formula-worker.js");
let styles = null;

export function formula({ raw, tex, isDisplay }) {
  const source = raw.trim();
  const kind = isDisplay ? "display" : tex.length >= longLength ? "long" : "";
  const attributes = kind ? { class: `formula ${kind}`, tabindex: 0, role: "group", "aria-label": "Formula" } : { class: "formula" };
  const work = async () => {
    const [tree, hasStyles] = await Promise.all([typeset({ tex, isDisplay }), styles ??= loadStyles()]);
    return hasStyles && tree;
  };
  const children = box => {
    const result = tex?.length <= maxLength && latest(box, source, work);
    if (result?.key === source && result.value) return [{ source, key: source, make: () => build(result.value) }];
    return runs(source, run => [run]);
  };
  return { tag: "span", attributes, key: source, children };
}

const loadStyles = () => new Promise(resolve => {
  const onerror = () => {
    styles = null;
    resolve(false);
  };
  const href = new URL("../lib/katex/katex.min.css", import.meta.url);
  document.head.append(element("link", { rel: "stylesheet", href, onload: () => resolve(true), onerror }));
  setTimeout(resolve, stylesTimeout, false);
});

function build(tree, outer) {
  if (typeof tree === "string") return tree;
  if (!allowedTags.test(tree.tag)) return "";
  const node = document.createElementNS(namespaces[tree.tag] ?? outer, tree.tag);
  for (const [name, value] of Object.entries(tree.attributes)) {
    if (name === "style") node.style.cssText = value;   // the policy forbids the attribute
    else if (!/^(on|href$|src$|id$)/.test(name)) node.setAttribute(name, value);
  }
  node.append(...tree.children.map(child => build(child, node.namespaceURI)));
  return node;
}
