// Records in words.

export const number = value => value.toLocaleString("en");

export const time = seconds => seconds < 1 ? `${Math.round(seconds * 1000)}\u00a0ms`
  : seconds < 120 ? `${seconds.toFixed(seconds < 10 ? 1 : 0)}\u00a0s`
  : seconds < 7200 ? `${Math.round(seconds / 60)}\u00a0min` : `${(seconds / 3600).toFixed(1)}\u00a0h`;

/** The wait for absent machines, and then the others in the order in which a request passes them. */
export const phases = { away: "Machine away", load: "Loading", queue: "Queue", read: "Reading", write: "Writing", tool: "Tools" };

const sum = numbers => numbers.reduce((all, one) => all + (one ?? 0), 0);

export const secondsOf = record => sum(Object.keys(phases).map(phase => record[`${phase}_seconds`]));

/** A record's times include those of its absences. */
export function secondsIn(record, phase) {
  const absences = record.absences ?? [], field = `${phase}_seconds`;
  return phase === "away" ? sum(absences.map(secondsOf)) : Math.max(0, (record[field] ?? 0) - sum(absences.map(absence => absence[field])));
}

const outcomes = { length: "token limit", abandoned: "client left", refused: "refused", failed: "failed" };
const misses = {
  new: "new prompt", start_changed: "start changed", unloaded: "cache unloaded", evicted: "cache evicted",
  other_machine: "cache on another machine", off: "cache off", no_cache: "no cache",
};

const errors = {
  insufficient_quota: "the day's tokens were used up", rate_limit_exceeded: "too many requests",
  model_not_found: "the key may not use this model", invalid_request_error: "invalid request",
  context_length_exceeded: "too long for the model", no_experts: "no model was ready", mesh_halted: "the mesh was halted",
  quarantined_value: "blocked text", unsupported_value: "the model cannot do that", state_unavailable: "the database was unavailable",
  no_lease: "too few nodes could be reached", no_room: "no spare memory",
};

const endOf = ({ outcome, error }) => error === "request_cancelled" ? ["cancelled by an admin"]
  : [outcomes[outcome], errors[error] ?? error?.replaceAll("_", " ")];

function absenceOf({ machine, host_name, planned, taken_over_by }) {
  const name = host_name ?? (machine || "the home");
  return taken_over_by ? `${planned ? "handed over by" : "taken over from"} ${name}` : `${name} ${planned ? "stopped or rested" : "was away"}`;
}

export const notesOf = record => [...endOf(record), ...(record.absences ?? []).map(absenceOf), record.alone && "given alone",
  misses[record.cache_miss?.reason], record.budget_seconds && `waited ${time(record.budget_seconds)} for the key's budget`,
  record.replicas.some(work => work.load === "no_worker") ? "waited for a worker" : undefined];

const workersOf = record => record.replicas.filter(work => work.tokens > 0 || !record.absences?.some(({ machine }) => machine === work.machine));

export const machinesOf = record => [...new Set(workersOf(record).flatMap(work =>
  (work.stages ?? [work]).map(({ machine }) => machine === work.machine ? work.host_name ?? machine : machine)))].join(", ");

export function when(at) {
  const date = new Date(at), day = date.toDateString() === new Date().toDateString() ? { second: "2-digit" } : { month: "short", day: "numeric" };
  return date.toLocaleString("en", { ...day, hour: "2-digit", minute: "2-digit", hourCycle: "h23" });
}
