// The text of an attached file. Its content decides what it is, not its name.

import { decode } from "./text.js";

const maxTextMegabytes = 8;
const maxPdfMegabytes = 64;

const refused = [
  [/^PK\x03\x04/, "it is an Office document or a ZIP archive. Save it as PDF or text."],
  [/^(\xd0\xcf\x11\xe0|\{\\rtf\d)/, "it is an Office document. Save it as PDF or text."],
];

/**
 * Reads a text, code or PDF file. Lines end with "\n". In a PDF of several pages, each begins with a line such as "[Page 2]".
 * @returns {Promise<{ text: string, pages?: number }>} pages is the number of pages of a PDF
 * @throws {Error} with a message for the user, which names the file and the cause
 */
export async function readDocument(file) {
  try {
    return await read(file);
  } catch (cause) {
    throw new Error(`“${file.name}” cannot be read: ${cause.message}`, { cause });
  }
}

async function read(file) {
  const head = await signatureOf(file.slice(0, 1024));
  for (const [signature, reason] of refused)
    if (signature.test(head)) throw new Error(reason);

  // A PDF may have other bytes before its header, but a text may also mention that header.
  const isPdf = /^\s*%PDF-\d/.test(head) || /%PDF-\d/.test(head) && /[\r\n]%%EOF[\s\0]*$/.test(await signatureOf(file.slice(-1024)));
  const limit = isPdf ? maxPdfMegabytes : maxTextMegabytes;
  if (file.size > limit * 2 ** 20) throw new Error(`it is larger than ${limit} MB.`);
  if (isPdf) {
    const { readPdf } = await import("./pdf.js").catch(() => { throw new Error("the PDF reader did not load. Reload the page."); });
    return readPdf(await bytesOf(file));
  }
  const text = decode(await bytesOf(file));
  if (!text.trim()) throw new Error("it is empty.");
  return { text };
}

const signatureOf = async blob => String.fromCharCode(...await bytesOf(blob));

async function bytesOf(blob) {
  try {
    return new Uint8Array(await blob.arrayBuffer());
  } catch {
    throw new Error("it is a folder, or it was moved or changed.");
  }
}
