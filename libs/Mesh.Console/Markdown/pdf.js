// The text of a PDF, by pdf.js. Each file gets its own worker, which can be ended whatever the file makes it do.

import { getDocument, PDFWorker } from "../lib/pdf/pdf.min.mjs";
import { startWorker } from "../page/trusted.js";

const maxPages = 2000;
const maxCharacters = 8_000_000;
const timeoutSeconds = 120;

// Character maps for Chinese, Japanese and Korean, and the two standard fonts with symbols.
const folders = { cMapUrl: "cmaps", standardFontDataUrl: "standard_fonts" };

const options = {
  useWorkerFetch: false,
  useWasm: false,
  disableFontFace: true,
  useSystemFonts: true,
  stopAtErrors: true,   // by default it skips what it cannot parse
  verbosity: 0,
};

class Refusal extends Error {}

/** Throws an Error with the cause if the file gives no text. */
export async function readPdf(data) {
  const port = startWorker("lib/pdf/pdf.worker.min.mjs");
  let timer;
  try {
    return await new Promise((resolve, reject) => {
      timer = setTimeout(() => reject(new Refusal(`it took over ${timeoutSeconds} seconds. Attach fewer pages.`)), timeoutSeconds * 1000);
      const fail = port.onerror = () => reject(new Refusal("the PDF reader did not load. Reload the page."));
      const worker = new PDFWorker({ port, verbosity: 0 });
      getDocument({ ...options, data, worker, BinaryDataFactory: loader(fail) }).promise.then(readPages).then(resolve, reject);
    });
  } catch (cause) {
    if (cause instanceof Refusal) throw cause;
    const isLocked = cause.name === "PasswordException";
    throw new Error(isLocked ? "it is encrypted. Save a copy without the password." : "the PDF is damaged.", { cause });
  } finally {
    clearTimeout(timer);
    port.terminate();
  }
}

/** pdf.js silently leaves out the text of a font whose map did not load. */
const loader = fail => class {
  async fetch({ kind, filename }) {
    try {
      const response = await fetch(new URL(`../lib/pdf/${folders[kind]}/${filename}`, import.meta.url));
      if (!response.ok) throw new Error(`Status ${response.status}`);
      return new Uint8Array(await response.arrayBuffer());
    } catch (error) {
      if (kind === "cMapUrl") fail();
      throw error;
    }
  }
};

async function readPages(pdf) {
  const pages = pdf.numPages;
  if (pages > maxPages) throw new Refusal(`it has ${pages} pages, and the limit is ${maxPages}.`);
  const texts = [];
  let room = maxCharacters;
  for (let number = 1; number <= pages; number++) {
    const page = await pdf.getPage(number);
    texts.push([await textOf(page, room), ...await fieldsOf(page)].join("\n").trim());
    room -= texts.at(-1).length;
  }
  const all = texts.join("");
  if (!all) throw new Refusal("it has no text, and may be a scan. Run text recognition (OCR) on it first.");
  if (all.replace(/[\0-\x08\x0e-\x1f\ufffd\p{Co}]/gu, "").length < all.length * .75)
    throw new Refusal("its fonts do not say which letters they show. Run text recognition (OCR) on it first.");
  const labelled = texts.map((text, i) => text ? `[Page ${i + 1}]\n${text}` : `[Page ${i + 1} has no readable text]`);
  return { text: pages === 1 ? all : labelled.join("\n\n"), pages };
}

async function textOf(page, room) {
  const reader = page.streamTextContent().getReader();
  let text = "";
  for (let part; !(part = await reader.read()).done;) {
    for (const item of part.value.items) text += item.hasEOL ? `${item.str}\n` : item.str;
    if (text.length > room) throw new Refusal(`it has over ${maxCharacters / 1e6} million characters.`);
  }
  return text.replace(/[\u2f00-\u2fd5]/g, radical => radical.normalize("NFKC"));   // fonts map some Han characters to look-alikes
}

/** What was typed into a form is not part of the page's text. */
async function fieldsOf(page) {
  const filled = (await page.getAnnotations()).filter(field => field.fieldValue?.length && !field.hidden && !field.password);
  return new Set(filled.map(field => `${field.alternativeText || field.fieldName}: ${field.fieldValue}`));
}
