// Colours by highlight.js: for each chunk of a code block, the JSON of its [class, length] pairs.

import hljs from "../lib/highlight.min.js";
import { serve, treeOf } from "./worker.js";

const flatten = (nodes, name) => nodes.flatMap(node => node.tag ? flatten(node.children, node.attributes.class) : [[name, node]]);

serve(({ language, chunks }) => {
  if (!hljs.getLanguage(language)) return null;
  const left = flatten(treeOf(hljs.highlight(chunks.join(""), { language, ignoreIllegals: true }).value), "").reverse();
  return chunks.map(chunk => {
    const pairs = [];
    for (let room = chunk.length; room > 0;) {
      const [name, text] = left.pop();
      pairs.push([name.split(" ")[0], Math.min(text.length, room)]);
      if (text.length > room) left.push([name, text.slice(room)]);
      room -= text.length;
    }
    return JSON.stringify(pairs);
  });
});
