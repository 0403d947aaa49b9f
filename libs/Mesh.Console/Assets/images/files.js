// The files of images are stored apart from the conversations. A message has only { id, name, size } of each.

import { database, resultOf } from "../page/database.js";
import { ownName } from "../page/spaces.js";
import { readImage } from "./read.js";

const store = database(ownName("images"), { files: null });
const transact = (mode, act) => store(mode, files => resultOf(act(files)));
const held = new WeakMap();   // image -> its file. It serves until the image is sent, and where storage is full or forbidden.
const fetching = new Map();   // id -> promise of its file
let fetchBytes = async () => null;

export const isImage = value => typeof value?.id === "string" && typeof value.name === "string" && Number.isFinite(value.size);

export async function imageOf(file) {
  const image = { id: crypto.getRandomValues(new Uint32Array(3)).join("-"), name: file.name.slice(0, 255), size: file.size };
  held.set(image, await readImage(file));
  return image;
}

/** { blob, thumbnail }, or undefined if the browser has none. */
export const localFileOf = async image => held.get(image) ?? await transact("readonly", files => files.get(image.id)).catch(() => undefined);

/** Takes the function that gets an image's Blob from the mesh, or null. */
export const setImageSource = source => { fetchBytes = source; };

/** As `localFileOf`, but an image of a synced chat is fetched, and then kept. */
export async function fileOf(image) {
  const file = await localFileOf(image);
  if (file) return file;
  if (!fetching.has(image.id)) fetching.set(image.id, fetchFile(image).finally(() => fetching.delete(image.id)));
  return fetching.get(image.id).catch(() => undefined);
}

/** Stores an image of a synced chat here. Rejects if the mesh may have it and this browser still has not. */
export async function download(image) {
  if (!await localFileOf(image) && await fetchFile(image)) await keep([image]);
}

async function fetchFile(image) {
  const bytes = await fetchBytes(image);
  if (!bytes) return undefined;
  hold(image, await readImage(new File([bytes], image.name)));
  await keep([image]).catch(() => {});
  return held.get(image);
}

export const hold = (image, file) => held.set(image, file);

/** Rejects if they will not survive a reload. */
export const keep = images => Promise.all(images.filter(image => held.has(image)).map(image => transact("readwrite", files => files.put(held.get(image), image.id))));

/** Deletes the files of all images but those whose ids the function returns. It is asked last, since another tab may add one meanwhile. */
export async function sweep(usedImages) {
  try {
    const ids = await transact("readonly", files => files.getAllKeys());
    const used = new Set(await usedImages());
    for (const id of ids.filter(id => !used.has(id))) await transact("readwrite", files => files.delete(id));
  } catch {
    // Without storage nothing was kept.
  }
}

export const dataUrl = blob => new Promise((done, onerror) => {
  Object.assign(new FileReader(), { onload: ({ target }) => done(target.result), onerror }).readAsDataURL(blob);
});

export const dataUrlOf = async image => dataUrl((await fileOf(image))?.blob).catch(() => {
  throw new Error(`This browser no longer has ${image.name}. Edit its question to remove it, or start a new chat.`);
});

/** Stores an exported image, unless it is here. False if the URL holds none. Rejects if there is no room. */
export async function restore(image, dataUrl) {
  if (await localFileOf(image)) return true;
  try {
    held.set(image, await readImage(new File([Uint8Array.from(atob(dataUrl.split(",")[1]), byte => byte.charCodeAt(0))], image.name)));
  } catch {
    return false;
  }
  await keep([image]);
  return true;
}
