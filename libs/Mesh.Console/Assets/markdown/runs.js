// A browser lays out a whole paragraph whenever it grows. So a very long one is cut into runs, each of which begins a new line.

const maxLength = 3000;
const margin = 500;   // no cut lies nearer to an end of what was looked at
const places = [/^.*\n/s, /^.*(?:[.!?] |[。！？])/s, /^.* /s, /^.*[^\0\ud800-\udbff]/s, /^.*/s];

/** Where the first run ends: best at a line break, where the cut does not show. "\0" stands for what must stay together. */
export function endOfRun(text) {
  const middle = text.slice(margin, -margin);
  return margin + places.map(place => place.exec(middle)).find(Boolean)[0].length;
}

/** The outline of a paragraph, given that of a run. */
export function runs(text, outlineOf, endOf = endOfRun) {
  const found = [];
  for (let rest = text; rest;) {
    const key = rest.length > maxLength ? rest.slice(0, endOf(rest.slice(0, maxLength))) : rest;
    found.push({ tag: "span", attributes: { class: "text-run" }, key, children: () => outlineOf(key) });
    rest = rest.slice(key.length);
  }
  return found;
}
