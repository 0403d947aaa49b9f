// A formula by KaTeX, as a tree. Null if it is wrong or would be huge.

import katex from "../lib/katex/katex.mjs";
import "../lib/katex/contrib/mhchem.mjs";
import { serve, treeOf } from "./worker.js";

const maxMarkup = 150_000;   // characters

// Own macros and a count of columns can fill the memory before any deadline.
const explosive = /\\(?:[gex]?def|(?:future)?let|(?:new|renew|provide)command)(?![a-zA-Z])|align(?:ed)?at\*?\}(?!\s*\{\d\d?\})/;
const hugeLength = /style="[^"]*[:\s-](?:\d{3,}(?:\.\d+)?|[\d.]+e\+\d+)em/;

const refuse = () => { throw new Error("A formula has no links, images or HTML."); };

serve(({ tex, isDisplay }) => {
  if (explosive.test(tex.replace(/\\end\{[^}]*\}/g, ""))) return null;
  const markup = katex.renderToString(
    tex.replace(/\\[^]|%/g, sign => sign === "%" ? "\\%" : sign),   // in "5% + 1" TeX would drop the rest as a comment
    { displayMode: isDisplay, strict: "ignore", trust: refuse, maxExpand: 1000 });
  return markup.length > maxMarkup || hugeLength.test(markup) ? null : treeOf(markup)[0];
});
