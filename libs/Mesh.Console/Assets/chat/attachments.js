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
const listeners = [];
let attached = new Set(), reading = null;

export const hasAttachments = () => attached.size > 0;

export const attachedImages = () => [...attached].filter(isImage);
export const attachedDocuments = () => [...attached].filter(file => !isImage(file));

/** While files are being read, a promise of whether all were attached. Else null. */
export const attaching = () => reading;

export function takeAttachments() {
  const files = { images: attachedImages(), documents: attachedDocuments() };
  attached.clear();
  $("attached").replaceChildren();
  warn();
  listeners.forEach(listener => listener(attached));
  return files;
}

/** The listener gets the set that the user has changed. */
export const onAttachments = listener => listeners.push(listener);

/** Puts another chat's set of files into the box. @param stored a promise of more files for it */
export function showAttachments(files, stored) {
  const hadFiles = hasAttachments();
  attached = files;
  $("attached").replaceChildren(...[...files].map(itemOf));
  if (hadFiles || hasAttachments()) changed();
  if (stored) inTurn(async () => {
    for (const file of await stored) include(files, file);
    changed();
    return true;
  });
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
  const files = isLong ? [new File([text], "Pasted text.txt")] : isText ? [] : [...data.files];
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
  const target = attached;   // the user may open another chat meanwhile
  inTurn(async () => {
    const faults = new Set();
    for (const file of files) await add(target, file).catch(error => faults.add(error.message));
    set($("attaching"), "");
    changed(target);
    if (faults.size > 0) fail([...faults].join(" "));
    return faults.size === 0;
  });
}

function inTurn(work) {
  const mine = reading = Promise.resolve(reading ?? true).then(async wereAttached => {
    const areAttached = await work();
    if (reading === mine) reading = null;
    return wereAttached && areAttached;
  });
}

async function add(target, file) {
  set($("attaching"), `Reading ${file.name}…`);
  const read = await isImageFile(file) ? await imageOf(file) : await readDocument(file);
  const images = [...target].filter(isImage);
  if (isImage(read)) checkTotal([...images, read]);
  else if (target.size - images.length >= maxDocuments) throw new Error(`A question takes at most ${maxDocuments} files.`);
  include(target, read);
  announce(`Attached ${read.name}.`);
  warn();
}

function include(target, file) {
  target.add(file);
  if (target === attached) $("attached").append(itemOf(file));
}

const itemOf = file => (isImage(file) ? thumbnail : chip)(file, () => { attached.delete(file); clear(); changed(attached); $("question").focus(); });

/** @param edited the set that the user has changed, if any */
function changed(edited) {
  warn();
  if (edited) listeners.forEach(listener => listener(edited));
  document.dispatchEvent(new Event("attachments"));
}

/** It only warns: the list may be old, and the router decides. */
function warn() {
  const model = modelOf($("model").value);
  const isTextOnly = attachedImages().length > 0 && model && !model.architecture?.input_modalities?.includes("image");
  const gaps = attachedDocuments().filter(({ warning }) => warning).map(({ name, warning }) => `${name}: ${warning}`);
  set($("text-only"), [...isTextOnly ? [`${model.id} reads only text. Choose a model that reads images.`] : [], ...gaps].join(" "));
}
