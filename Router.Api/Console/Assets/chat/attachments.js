// The images of the question in the box: pasted, dropped or chosen.

import { modelOf } from "../experts/experts.js";
import { imageOf, sweep } from "../images/files.js";
import { checkTotal } from "../images/read.js";
import { thumbnail } from "../images/thumbnails.js";
import { $, announce, icon, set } from "../page/dom.js";
import { list } from "./conversations.js";
import { clear, fail } from "./failure.js";
import { imagesOf } from "./history.js";

const attached = new Set();
let reading = null;

export const hasAttachments = () => attached.size > 0;

/** While files are being read, a promise of whether all were attached. Else null. */
export const attaching = () => reading;

export function takeAttachments() {
  const images = [...attached];
  attached.clear();
  $("attached").replaceChildren();
  warn();
  return images;
}

export function startAttachments() {
  $("attach").append(icon("image"));
  $("attach").addEventListener("click", () => $("image-files").click());
  $("image-files").addEventListener("change", ({ target }) => { attach([...target.files]); target.value = ""; });
  document.addEventListener("paste", paste);
  for (const type of ["dragover", "dragleave", "drop"]) document.addEventListener(type, drag);
  document.addEventListener("experts", warn);
  $("model").addEventListener("input", warn);
  // Not when a conversation is deleted, since that can be undone.
  sweep(() => list().flatMap(({ messages }) => imagesOf(messages)));
}

function paste(event) {
  const data = event.clipboardData;
  const isElsewhere = $("chat").hidden || document.activeElement.matches("input, textarea:not(#question)");
  // Office programs add a picture of the text that was copied. Browsers may add a copied image's address.
  const isText = data.types.includes("text/html") && !/^(https?:\S*)?$/.test(data.getData("text/plain").trim());
  if (isElsewhere || isText || data.files.length === 0) return;
  event.preventDefault();
  attach([...data.files]);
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
    if (faults.size > 0) fail([...faults].join(" "));
    if (reading === mine) reading = null;
    return wereAttached && faults.size === 0;
  });
}

async function add(file) {
  const image = await imageOf(file);
  checkTotal([...attached, image]);
  attached.add(image);
  $("attached").append(thumbnail(image, () => { attached.delete(image); warn(); $("question").focus(); }));
  announce(`Attached ${image.name}.`);
  warn();
}

/** It only warns: the list may be old, and the router decides. */
function warn() {
  const model = modelOf($("model").value);
  const isTextOnly = hasAttachments() && model && !model.architecture?.input_modalities?.includes("image");
  set($("text-only"), isTextOnly ? `${model.id} reads only text. Choose a model that reads images.` : "");
}
