// Work on another thread, where a slow input cannot stall the page. A worker is loaded at its first job.

import { startWorker } from "../page/trusted.js";

const loadTimeout = 60_000;
const jobTimeout = 10_000;
const retryInterval = 10_000;

/** Returns a function from an input to a promise of the worker's answer, which is null if it failed or took too long. */
export function background(path) {
  let worker = null;
  let failedAt = -Infinity;
  let queue = Promise.resolve();

  const reply = timeout => new Promise(resolve => {
    const end = answer => {
      clearTimeout(timer);
      resolve(answer);
    };
    worker.onmessage = ({ data }) => end(data);
    worker.onerror = () => {
      worker.terminate();
      worker = null;
      end(null);
    };
    const timer = setTimeout(worker.onerror, timeout);
  });

  async function run(input) {
    if (!worker && performance.now() - failedAt > retryInterval) {
      worker = startWorker(path);
      if (!await reply(loadTimeout)) failedAt = performance.now();
    }
    worker?.postMessage(input);
    return worker && reply(jobTimeout);
  }
  return input => queue = queue.then(() => run(input)).catch(() => null);
}

/** The last { key, value } that work gave for a box. If that is for another key, work starts, and the box is drawn again afterwards. */
export function latest(box, key, work) {
  if (box.result?.key !== key && !box.isWorking) {
    box.isWorking = true;
    box.redrawAfter(work().then(value => { Object.assign(box, { isWorking: false, result: { key, value } }); }));
  }
  return box.result;
}
