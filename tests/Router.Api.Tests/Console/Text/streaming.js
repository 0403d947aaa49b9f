// Streams seeded random Markdown, and compares the page with that of the same text shown at once. Returns the first fault, or null.
async ([first, count]) => {
  const { show } = await import("/console/markdown/view.js");
  const fragments = [
    "\n", "\n", "\n\n", "\n\n", "\r\n", " ", "  ", "    ", "\t", "word ", "Two words. ", "日本", "7", "*", "**", "_", "~~", "`", "\\", "|",
    "\n- ", "\n  - ", "\n1. ", "\n\n2. ", "\n- [x] ", "\n> ", "\n# ", "\n---", "\n===", "\n```", "\n```js\n", "let a = '1'; /* b", "*/",
    "\n| a | b |\n|:-|-:|\n", "| 1 | $|x|$ |\n", "$", "$$", "\n$$\n", "\\(", "\\)", "\n\\[\n", "\n\\]\n", "$x^2$", "\\(a_1\\)", "$5", "\\frac",
    "[", "]", "[r]", "\n\n[r]: http://a.example/r\n", "[to](http://a.example/)", "www.a.example", "<b>", "\n<div>", "&amp;", "&#65;",
  ];
  const mark = (number, text) => {
    const span = Object.assign(document.createElement("span"), { textContent: text });
    span.dataset.token = number;
    return span;
  };
  const settle = async node => {
    while (node.hasAttribute("data-pending")) await new Promise(requestAnimationFrame);
  };

  async function check(seed) {
    let state = Math.imul(seed, 2654435761);
    const below = limit => Math.floor((state = Math.imul(state, 1664525) + 1013904223 >>> 0) / 2 ** 32 * limit);
    const fragment = () => below(400) ? fragments[below(fragments.length)] : "A **long one** goes on. ".repeat(140);
    const text = Array.from({ length: 50 }, fragment).join("");
    const streamed = document.createElement("div");
    const pieces = [];
    let hasSpans = seed % 2 === 0;
    show(streamed, "A text that is *replaced*.\n\n- a\n\nb\n", [], mark);
    for (let to = 0; to < text.length;) {
      pieces.push({ from: to, to: to = Math.min(text.length, to + 1 + below(text.length / 50)) });
      if (below(40) === 0) hasSpans = !hasSpans;
      const given = [text.slice(0, to), hasSpans ? pieces : [], mark];
      show(streamed, ...given);
      if (to < text.length && below(20)) continue;
      const whole = document.createElement("div");
      show(whole, ...given);
      await Promise.all([settle(streamed), settle(whole)]);
      const where = `Seed ${seed}: ${JSON.stringify(given[0])}`;
      if (!streamed.isEqualNode(whole)) return `${where}\nstreamed: ${streamed.innerHTML}\nat once: ${whole.innerHTML}`;
      for (const span of streamed.querySelectorAll("[data-token]:not(:has(*))")) {
        const piece = pieces[span.dataset.token];
        const isRight = (span.textContent.match(/[a-z]+/g) ?? []).every(word => text.slice(piece.from, piece.to).includes(word));
        if (!isRight && !span.closest("a")) return `${where}\nnot from its token: ${span.outerHTML}`;
      }
    }
  }
  return (await Promise.all(Array.from({ length: count }, (_, i) => check(first + i)))).find(Boolean) ?? null;
}
