// Sends a file's bytes to the router.

import { sleep } from "../chat/follow.js";
import { call } from "../page/client.js";

const maxMegabytes = 64;   // the router's Document.MaxBytes
const timeout = 600_000;   // ms for one attempt
const maxWaitSeconds = 120, maxAttempts = 50;

/**
 * Waits while the router refuses it as one too many. Returns the router's answer, or throws with the cause.
 * @param onWait hears whether it is waiting
 */
export async function sendFile(method, path, file, { signal = new AbortController().signal, onWait } = {}) {
  if (file.size > maxMegabytes * 2 ** 20) throw new Error(`It is larger than ${maxMegabytes} MiB.`);
  const body = await file.arrayBuffer().catch(() => { throw new Error("It is a folder, or it was moved or changed."); });
  for (let attempt = 1; ; attempt++) {
    try {
      const deadline = AbortSignal.any([signal, AbortSignal.timeout(timeout)]);
      return await (await call(path, { method, body, type: "application/octet-stream", signal: deadline })).json();
    } catch (error) {
      const isBusy = error.status === 429 && error.retryAfter > 0 && error.retryAfter <= maxWaitSeconds;
      if (!isBusy || attempt === maxAttempts) throw error;
      onWait?.(true);
      await sleep(error.retryAfter * 1000, signal);
      onWait?.(false);
    }
  }
}
