// Records in words.

export const number = value => value.toLocaleString("en");

export const time = seconds => seconds < 1 ? `${Math.round(seconds * 1000)}\u00a0ms`
  : seconds < 120 ? `${seconds.toFixed(seconds < 10 ? 1 : 0)}\u00a0s`
  : seconds < 7200 ? `${Math.round(seconds / 60)}\u00a0min` : `${(seconds / 3600).toFixed(1)}\u00a0h`;

/** In the order in which a request passes them. */
export const phases = { load: "Loading", queue: "Queue", read: "Reading", write: "Writing" };

export const secondsOf = record => Object.keys(phases).reduce((sum, phase) => sum + record[`${phase}_seconds`], 0);

const outcomes = { length: "token limit", abandoned: "client left", refused: "refused", failed: "failed" };
const misses = {
  new: "new prompt", start_changed: "start changed", unloaded: "cache unloaded", evicted: "cache evicted",
  other_machine: "cache on another machine", off: "cache off", no_cache: "no cache",
};

const endOf = record => record.error === "request_cancelled" ? ["cancelled by an admin"] : [outcomes[record.outcome], record.error];

export const notesOf = record => [...endOf(record), misses[record.cache_miss?.reason],
  record.replicas.some(work => work.load === "no_worker") ? "waited for a worker" : undefined];

export const machinesOf = record => [...new Set(record.replicas.flatMap(work =>
  (work.stages ?? [work]).map(({ machine }) => machine === work.machine ? work.host_name ?? machine : machine)))].join(", ");

export function when(at) {
  const date = new Date(at), day = date.toDateString() === new Date().toDateString() ? { second: "2-digit" } : { month: "short", day: "numeric" };
  return date.toLocaleString("en", { ...day, hour: "2-digit", minute: "2-digit", hourCycle: "h23" });
}
