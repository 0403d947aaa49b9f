// Numbers and texts as people read them.

export const percent = share => `${(share * 100).toFixed(share > 0 && share < 0.1 ? 1 : 0)}%`;
export const chance = logprob => percent(Math.exp(logprob));
export const count = (number, noun) => `${number.toLocaleString("en")} ${noun}${number === 1 ? "" : "s"}`;
export const speed = tokens => tokens > 0 ? `${tokens.toLocaleString("en", { maximumFractionDigits: tokens < 100 ? 1 : 0 })}\u00a0tokens/s` : "";

/** A token's text with what cannot be seen made visible. */
export const shown = text => text === "" ? "∅"
  : text.replaceAll("\t", "⇥").replace(/^ +| +$/g, spaces => "·".repeat(spaces.length))
    .replace(/[^\P{C}\n]|(?! )\p{Z}/gu, sign => `U+${sign.codePointAt(0).toString(16).toUpperCase().padStart(4, "0")}`).replaceAll("\n", "⏎\n");

/** In powers of 1000, as the hub and the command line write them. */
export function bytes(number) {
  const units = ["kB", "MB", "GB", "TB"];
  let [size, unit] = [number / 1000, 0];
  for (; size >= 999.5 && unit < units.length - 1; unit++) size /= 1000;
  return `${size.toFixed(size < 10 ? 1 : 0)}\u00a0${units[unit]}`;
}
