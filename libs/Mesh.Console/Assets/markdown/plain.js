// Text as it was written, a block for each paragraph.

import { runs } from "./runs.js";

/** Returns a function from a text to { blocks }, its outline (see patch.js). */
export const reader = () => text => ({ blocks: text.split(/(?<=\n\n)(?=[^\n])/).filter(source => source.trim()).map(block) });

const block = source => ({
  tag: "div",
  attributes: { class: "block written" },
  key: source,
  children: () => [{ tag: "p", attributes: { class: "plain" }, children: () => runs(source.trimEnd(), run => [run]) }, { markup: "\n\n" }],
});
