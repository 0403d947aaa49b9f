// The outline (see patch.js) of Markdown's blocks.

import { code } from "./code.js";
import { formula } from "./formula.js";
import { inline } from "./inline.js";
import { lexBlocks } from "./lexer.js";
import * as plain from "./plain.js";

export const notice = "";

/** Returns a function from a text that only grows to { blocks, links }. Blocks that can no longer change are not read again. */
export function reader() {
  const finished = [];
  let offset = 0;
  let finishedLinks = {};
  let links = {};
  return written => {
    const text = written.replace(/\r\n?/g, "\n").slice(offset);
    const tokens = lexBlocks(text);
    if (!tokens) return plain.reader()(written);
    links = { ...tokens.links, ...finishedLinks };
    const open = tokens.map((token, i) => blockOf(token, text.slice(token.at, tokens[i + 1]?.at), () => links));
    const blocks = [...finished, ...open.flat()];

    // Later text can still join blocks across two empty lines: "2" may become a list's item, and "$$" may close a formula.
    const count = tokens.flatMap(({ type, at }, i) => type !== "space" && text.endsWith("\n\n", at) ? i : []).at(-3);
    if (count > 0) {
      finished.push(...open.slice(0, count).flat());
      finishedLinks = { ...lexBlocks(text.slice(0, tokens[count].at))?.links, ...finishedLinks };
      offset += tokens[count].at;
    }
    return { blocks, links: JSON.stringify(Object.keys(links).sort().map(name => [name, links[name].href])) };
  };
}

function blockOf(token, key, links) {
  if (token.type === "space" || token.type === "def") return outline(token);
  return { tag: "div", attributes: { class: "block" }, key: token.type + key, children: () => [outline(token, links())].flat() };
}

const all = (tokens, links) => tokens.flatMap(token => outline(token, links));
const textIn = (tag, attributes, text, links) => ({ tag, attributes, key: text, children: () => inline(text, links) });

function outline(token, links) {
  switch (token.type) {
    case "space": case "checkbox": return [];
    case "def": return { markup: token.raw };
    case "hr": return [{ markup: token.raw }, { tag: "hr" }];
    case "heading": return textIn("h4", { class: `h${token.depth}`, dir: "auto" }, token.text, links);   // under the turn's own heading
    case "blockquote": return { tag: "blockquote", children: () => all(token.tokens, links) };
    case "code": return code(token);
    case "formula": return formula(token);
    case "list": return list(token, links);
    case "table": return table(token, links);
    default: return textIn("p", { dir: "auto" }, token.text, links);
  }
}

function list({ ordered, start, loose, items }, links) {
  return {
    tag: ordered ? "ol" : "ul",
    attributes: { start: ordered ? start : undefined, "data-loose": loose ? "" : undefined },
    children: () => items.map(item => ({
      tag: "li",
      attributes: item.task ? { class: "task" } : {},
      key: item.raw,
      children: () => [{ markup: /\S+/.exec(item.raw)[0] }, ...item.task ? task(item, links) : all(item.tokens, links)],
    })),
  };
}

/** marked puts the checkbox before the first paragraph, or in a loose list into it. */
function task({ tokens, checked }, links) {
  const [first, ...rest] = tokens.filter(token => token.type !== "checkbox");
  const sign = checked ? "☑ " : "☐ ";
  const box = { source: "[]", key: sign, make: () => new Text(sign) };
  return [{ tag: "p", children: () => [box, ...inline(first.text.slice(first.tokens[0]?.raw.length), links)] }, ...all(rest, links)];
}

function table({ header, rows, align, raw }, links) {
  const look = align.join();
  const row = (cells, tag) => ({
    tag: "tr",
    key: cells.map(cell => cell.text).join("\n"),
    look,
    children: () => cells.map(cell => textIn(cell.text ? tag : "td", { align: cell.align ?? undefined }, cell.text, links)),
  });
  const children = () => [
    { tag: "thead", children: () => [row(header, "th")] },
    { markup: raw.split("\n", 2)[1] },
    { tag: "tbody", children: () => rows.map(cells => row(cells, "td")) },
  ];
  const attributes = { class: "rows", tabindex: 0, role: "group", "aria-label": "Table" };
  // A long table gets columns of equal width, or each new row would have all others measured again.
  const layout = rows.length > 200 && header.length <= 6 ? { "data-long": "" } : {};
  return { tag: "div", attributes, children: () => [{ tag: "table", attributes: layout, children }] };
}
