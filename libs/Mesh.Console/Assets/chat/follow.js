// The chunks of an answer that goes on at the router, over as many connections as that takes.

import { call, stream } from "../page/client.js";
import { isDoor } from "../page/pages.js";

const maxSilence = 6000;   // ms; the router sends a keep-alive every 2 s
const pause = 1000, refusalPause = 10_000;   // ms before it is asked again

export const unreachable = "The router cannot be reached.";

/** An id may come from an imported file. */
export const pathOf = id => `/mesh/answers/${encodeURIComponent(id)}`;

export const sleep = (ms, signal) => new Promise(wake => {
  const timer = setTimeout(done, signal?.aborted ? 0 : ms);
  signal?.addEventListener("abort", done);

  function done() {
    clearTimeout(timer);
    signal?.removeEventListener("abort", done);
    wake();
  }
});

/** Calls back after a silence, unless the result's `heard` or `end` comes first. A door watches its mesh itself, and may be loading a model. */
export function watchSilence(onSilence) {
  let timer = 0;
  const end = () => clearTimeout(timer);
  const heard = () => { end(); if (!isDoor) timer = setTimeout(onSilence, maxSilence); };
  heard();
  return { heard, end };
}

/**
 * @param reader { signal, restart, onTrouble }. `restart` is called if the chunks so far do not count.
 *   `onTrouble` gets why none can come for now, and "" when they can again.
 * @param first { response, controller } of the request that began the answer
 */
export async function* follow(id, { signal, restart, onTrouble }, first) {
  for (let count = 0, misses = 0; ; first = null) {
    const controller = first?.controller ?? new AbortController(), abort = () => controller.abort();
    const silence = watchSilence(abort), before = count;
    let wait = pause;
    signal.addEventListener("abort", abort);
    try {
      signal.throwIfAborted();
      const response = first?.response ?? await call(`${pathOf(id)}?starting_after=${count - 1}`, { signal: controller.signal });
      for await (const chunk of stream(response, () => { silence.heard(); onTrouble(""); })) {
        count++;
        yield chunk;
      }
      return;
    } catch (error) {
      const isOfDoor = error.code === "mesh_unreachable";
      if (signal.aborted || (error.status === 200 && !isOfDoor)) throw error;
      // The router that writes it may not have stored it yet.
      if (error.status === 404 && misses++ > 0) throw error;
      // A door's machine may have added chunks that its home knows nothing of.
      if (isOfDoor && error.status === 200) { count = 0; restart(); }
      if (error.status >= 400 && error.status < 500 && error.status !== 404) wait = refusalPause;
      // One broken connection is no trouble yet.
      if (count > before && !controller.signal.aborted) wait = 0;
      else if (error.status !== 404) onTrouble(error.name === "AbortError" || error.isInterruption ? unreachable : error.message);
    } finally {
      silence.end();
      signal.removeEventListener("abort", abort);
      if (signal.aborted) abort();
    }
    await sleep(wait, signal);
  }
}
