// IndexedDB with promises.

import { subPath } from "./address.js";

const prefix = `mesh${subPath}.`, timeout = 30_000;   // ms

export const resultOf = request => new Promise((done, fail) => {
  request.onsuccess = () => done(request.result);
  request.onerror = () => fail(request.error);
});

/**
 * Returns `transact(mode, act)`. `act` gets the stores in their order, and may await only their requests.
 * Its result comes once all is on disk. Transactions run in the order of the calls, because they share one connection.
 * @param name or a promise of it, for which all calls wait
 * @param stores the key path of each store by its name; null where the keys are given apart
 */
export function database(name, stores) {
  const names = Object.keys(stores);
  let connection = null;

  async function connect() {
    const opening = indexedDB.open(prefix + await name, 1);
    opening.onupgradeneeded = () => names.forEach(store => opening.result.createObjectStore(store, { keyPath: stores[store] }));
    const opened = await resultOf(opening);
    opened.onversionchange = opened.onclose = () => { opened.close(); connection = null; };
    return opened;
  }

  async function run(mode, act) {
    let transaction;
    try {
      transaction = (await (connection ??= connect())).transaction(names, mode, { durability: "strict" });
    } catch (error) {
      connection = null;
      throw error;
    }
    const ended = new Promise((done, fail) => Object.assign(transaction, { oncomplete: done, onabort: () => fail(transaction.error) }));
    const acted = Promise.resolve().then(() => act(...names.map(store => transaction.objectStore(store)))).catch(error => {
      transaction.abort();
      throw error;
    });
    return (await Promise.all([acted, ended]))[0];
  }

  return (mode, act) => Promise.resolve(name).then(() => new Promise((done, fail) => {
    const timer = setTimeout(() => fail(new Error("Browser storage does not answer.")), timeout);
    run(mode, act).then(done, cause => fail(new Error("Browser storage is full or turned off.", { cause }))).finally(() => clearTimeout(timer));
  }));
}

/** A browser that cannot list its databases may have any. */
export const mayExist = async name => (await indexedDB.databases?.())?.some(one => one.name === prefix + name) ?? true;

export const destroy = name => { indexedDB.deleteDatabase(prefix + name); };
