// The images and documents of the question in the box: pasted, dropped or chosen. The document gets the event "attachments" at a change.

import { readDocument } from "../documents/read.js";
import { modelOf } from "../experts/experts.js";
import { imageOf, isImage } from "../images/files.js";
import { checkTotal, isImageFile } from "../images/read.js";
import { thumbnail } from "../images/thumbnails.js";
import { $, announce, set } from "../page/dom.js";
import { chip } from "./documents.js";
import { clear, fail } from "./failure.js";

const maxDocuments = 64;
const attached = new Set();
let reading = null;

export const hasAttachments = () => attached.size > 0;

const attachedImages = () => [...attached].filter(isImage);
export const attachedDocuments = () => [...attached].filter(file => !isImage(file));

/** While files are being read, a promise of whether all were attached. Else null. */
export const attaching = () => reading;

export function takeAttachments() {
  const files = { images: attachedImages(), documents: attachedDocuments() };
  attached.clear();
  $("attached").replaceChildren();
  warn();
  return files;
}

export function startAttachments() {
  $("attach").addEventListener("click", () => $("files").click());
  $("files").addEventListener("change", ({ target }) => { attach([...target.files]); target.value = ""; });
  document.addEventListener("paste", paste);
  for (const type of ["dragover", "dragleave", "drop"]) document.addEventListener(type, drag);
  document.addEventListener("experts", warn);
  $("model").addEventListener("input", warn);
}

function paste(event) {
  const data = event.clipboardData;
  const isElsewhere = $("chat").hidden || document.activeElement.matches("input, textarea:not(#question)");
  // Office programs add a picture of the text that was copied. Browsers may add a copied image's address.
  const isText = data.types.includes("text/html") && !/^(https?:\S*)?$/.test(data.getData("text/plain").trim());
  // The box would cut a text that is too long for it, without a word.
  const { value, maxLength, selectionStart, selectionEnd } = $("question"), text = data.getData("text/plain");
  const isLong = value.length - (selectionEnd - selectionStart) + text.length > maxLength;
  const files = isLong ? [new File([text], "Pasted text")] : isText ? [] : [...data.files];
  if (isElsewhere || files.length === 0) return;
  event.preventDefault();
  attach(files);
}

function drag(event) {
  if ($("chat").hidden || !event.dataTransfer.types.includes("Files")) return;
  event.preventDefault();
  $("ask").classList.toggle("dropping", event.type === "dragover");
  if (event.type === "drop") attach([...event.dataTransfer.files]);
}

/** One file after the other, which keeps their order and decodes one at a time. */
function attach(files) {
  if (!reading) clear();
  $("question").focus();
  const mine = reading = Promise.resolve(reading ?? true).then(async wereAttached => {
    const faults = new Set();
    for (const file of files) await add(file).catch(error => faults.add(error.message));
    set($("attaching"), "");
    changed();
    if (faults.size > 0) fail([...faults].join(" "));
    if (reading === mine) reading = null;
    return wereAttached && faults.size === 0;
  });
}

async function add(file) {
  set($("attaching"), `Reading ${file.name}…`);
  const read = await isImageFile(file) ? await imageOf(file) : { name: file.name.slice(0, 255), ...await readDocument(file) };
  if (isImage(read)) checkTotal([...attachedImages(), read]);
  else if (attachedDocuments().length >= maxDocuments) throw new Error(`A question takes at most ${maxDocuments} files.`);
  attached.add(read);
  $("attached").append((isImage(read) ? thumbnail : chip)(read, () => { attached.delete(read); clear(); changed(); $("question").focus(); }));
  announce(`Attached ${read.name}.`);
  warn();
}

function changed() {
  warn();
  document.dispatchEvent(new Event("attachments"));
}

/** It only warns: the list may be old, and the router decides. */
function warn() {
  const model = modelOf($("model").value);
  const isTextOnly = attachedImages().length > 0 && model && !model.architecture?.input_modalities?.includes("image");
  set($("text-only"), isTextOnly ? `${model.id} reads only text. Choose a model that reads images.` : "");
}
