// Most of Europe writes 0,7. A number field of a browser that is set to English drops the comma as it is typed, and 07 would be left.

const drops = new Intl.NumberFormat(navigator.language).format(0.5).includes(".");

export function startNumbers() {
  document.addEventListener("beforeinput", event => {
    if (!drops || event.target.type !== "number" || !/^[^.,]*,[^.,]*$/.test(event.data ?? "")) return;
    event.preventDefault();
    document.execCommand("insertText", false, event.data.replace(",", "."));   // the one way that keeps the caret and what can be undone
  });
}
