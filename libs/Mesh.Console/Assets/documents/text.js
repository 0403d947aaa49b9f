// From bytes to text: UTF-8, UTF-16 and Windows-1252. What looks like another encoding is refused, since a wrong guess is silent.

const unknownEncoding = "its encoding is unknown. Save it as UTF-8.";
const controls = /[\x01-\x06\x0e-\x19\x1c-\x1f]/g;   // logs have bells, backspaces and escapes

/** Throws an Error with the cause if the bytes are not text. */
export function decode(bytes) {
  const head = String.fromCharCode(...bytes.subarray(0, 4));
  if (head === "\xff\xfe\0\0" || head === "\0\0\xfe\xff") throw new Error("it is in UTF-32. Save it as UTF-8.");
  const text = head.startsWith("\xff\xfe") ? decodeAs("utf-16le", bytes)
    : head.startsWith("\xfe\xff") ? decodeAs("utf-16be", bytes)
    : unmarkedUtf16(bytes) ?? eightBit(bytes);
  if (isBinary(text)) throw new Error("it has binary data. Attach a text, code or PDF file.");
  return text.replace(/^\ufeff+|\x1a$/g, "").replace(/\r\r\n|\r\n?/g, "\n");
}

const decodeAs = (encoding, bytes) => new TextDecoder(encoding).decode(bytes);

/** How many characters the matches have. */
const count = (text, pattern) => text.length - text.replace(pattern, "").length;

const isBinary = text => text.includes("\0") || count(text, controls) > text.length / 50;

/** Spaces, line ends and ASCII letters have a zero byte, whose place tells the byte order. */
function unmarkedUtf16(bytes) {
  if (bytes.length % 2 || !bytes.includes(0)) return null;
  const ascii = text => count(text, /[\t\n\r -~]+/g);
  return ["utf-16le", "utf-16be"].map(encoding => decodeAs(encoding, bytes))
    .filter(text => ascii(text) > text.length / 100 && count(text, /[\ufffd\p{Co}\p{Cn}]/gu) <= text.length / 1000)
    .sort((a, b) => ascii(b) - ascii(a))[0];
}

function eightBit(bytes) {
  const text = decodeAs("utf-8", bytes);
  if (isBinary(text) || isUtf8(bytes)) return text;
  // A few bad bytes, as in a log that was cut off, show as replacement characters.
  if (count(text, /\ufffd/g) * 4 <= count(text, /[^\0-\x7f\ufffd]+/g)) return text;

  // Western accents stand among ASCII letters. Other scripts come as long runs, and other code pages put signs into words.
  const western = decodeAs("windows-1252", bytes);
  const odd = count(western, /[^\0-\x7f\xa0]{4,}|[\x80-\x9f]|[a-z][¹³¿¾¥£±¶„†‡ˆ‰‚ƒ](?=[a-z])/g);
  if (odd > count(western, /[^\0-\x7f]+/g) / 5) throw new Error(unknownEncoding);
  return western;
}

function isUtf8(bytes) {
  try {
    new TextDecoder("utf-8", { fatal: true }).decode(bytes);
    return true;
  } catch {
    return false;
  }
}
