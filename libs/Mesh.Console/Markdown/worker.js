// What both workers need. Their libraries write markup, but the page takes only data.

const signs = { amp: "&", lt: "<", gt: ">", quot: '"', "#x27": "'" };
const unescape = text => text.replace(/&(amp|lt|gt|quot|#x27);/g, (_, name) => signs[name]);

/** Well-formed markup as an array of texts and { tag, attributes, children }. A worker has no DOMParser. */
export function treeOf(markup) {
  const open = [{ children: [] }];
  for (const [text, closes, tag, rest] of markup.matchAll(/<(\/?)(\w+)([^>]*)>|[^<]+/g)) {
    if (closes) open.pop();
    else if (!tag) open.at(-1).children.push(unescape(text));
    else {
      const pairs = [...rest.matchAll(/([\w-]+) ?=(["'])(.*?)\2/gs)].map(([, name, , value]) => [name, unescape(value)]);
      const node = { tag, attributes: Object.fromEntries(pairs), children: [] };
      open.at(-1).children.push(node);
      if (!rest.endsWith("/")) open.push(node);
    }
  }
  return open[0].children;
}

/** Answers the jobs of background.js. */
export function serve(answer) {
  self.onmessage = ({ data }) => {
    try {
      postMessage(answer(data));
    } catch {
      postMessage(null);   // the page shows the source
    }
  };
  postMessage("ready");
}
