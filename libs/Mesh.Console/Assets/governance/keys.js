// The key of the person at this browser: made by WebCrypto, not extractable, kept in IndexedDB. Nothing but this browser can sign with it, and nothing can copy it.

import { subPath } from "../page/address.js";
import { folderOf, idsOf, lastUser } from "../page/spaces.js";
import { user } from "../page/user.js";
import { keyOf, kinds } from "./vkey.js";

const store = "keys", sharedSlot = "member";
const slotOf = id => folderOf(id) + sharedSlot;

// Each user of the browser has their own. Before format 44 it had one, which belongs to its last user.
const handedOver = Promise.resolve(lastUser ?? user.then(({ id }) => id)).then(async id => {
  const kept = await transact("readonly", keys => keys.get(sharedSlot));
  if (kept) await transact("readwrite", keys => keys.put(kept, slotOf(id)) && keys.delete(sharedSlot));
}).catch(() => {});   // `load` names the cause

/** The user's own slot first, then those of the users who were joined to them. */
const ownSlots = () => handedOver.then(async () => idsOf(await user).map(slotOf));

/** Whether this browser can make such keys: Ed25519, and a page that came over HTTPS or from this machine. */
export const isAble = async () => {
  try {
    return Boolean(await crypto.subtle.generateKey("Ed25519", false, ["sign", "verify"]));
  } catch {
    return false;
  }
};

/** The key that is kept, as `key` (for others to verify with) and `sign`; null when there is none. */
export async function load() {
  for (const slot of await ownSlots()) {
    const kept = await transact("readonly", keys => keys.get(slot));
    if (kept) return signerOf(kept);
  }
  return null;
}

export async function create(name) {
  const { privateKey, publicKey } = await crypto.subtle.generateKey("Ed25519", false, ["sign", "verify"]);
  const kept = { name, privateKey, publicKey: new Uint8Array(await crypto.subtle.exportKey("raw", publicKey)) };
  const [slot] = await ownSlots();
  await transact("readwrite", keys => keys.put(kept, slot));
  navigator.storage?.persist?.().catch(() => {});   // asked for, so that the browser does not clear it when disks fill
  return signerOf(kept);
}

/** A key that is given away: its verifier key, and its private half as the 32 bytes of RFC 8032. It is kept nowhere here. */
export async function createSeed(name) {
  const { privateKey, publicKey } = await crypto.subtle.generateKey("Ed25519", true, ["sign", "verify"]);
  const wrapped = new Uint8Array(await crypto.subtle.exportKey("pkcs8", privateKey));   // RFC 8410: 16 bytes that say what it is, then the key
  return { key: await keyOf(name, kinds.note, new Uint8Array(await crypto.subtle.exportKey("raw", publicKey))), seed: wrapped.slice(16, 48) };
}

export const forget = () => ownSlots().then(slots => transact("readwrite", keys => slots.map(slot => keys.delete(slot))[0]));

const signerOf = async ({ name, privateKey, publicKey }) => ({
  key: await keyOf(name, kinds.note, publicKey),
  sign: async message => new Uint8Array(await crypto.subtle.sign("Ed25519", privateKey, message)),
});

function transact(mode, act) {
  return new Promise((done, fail) => {
    const opening = indexedDB.open(`mesh${subPath}`, 1);
    opening.onupgradeneeded = () => opening.result.createObjectStore(store);
    opening.onerror = () => fail(new Error("Browser storage is not available for this page."));
    opening.onsuccess = () => {
      const transaction = opening.result.transaction(store, mode);
      const request = act(transaction.objectStore(store));
      transaction.oncomplete = () => { opening.result.close(); done(request.result); };
      transaction.onerror = transaction.onabort = () => { opening.result.close(); fail(new Error("The browser could not store the key.")); };
    };
  });
}
