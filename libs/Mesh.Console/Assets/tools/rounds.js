// The calls that the router runs for an answer. Each of a message's `rounds` is { content, thought, calls }: a turn of the model that
// ended in calls. The message's own content follows the last. It took the first `kept` rounds from the answer that it goes on from.
// Rounds are replaced and never changed, since versions of a message share them.

const refusal = "The user did not allow this call.", interruption = "The call was interrupted. It may or may not have run.";

export const callsIn = message => message.rounds?.flatMap(({ calls }) => calls) ?? [];

/** A call stays so until the router has told its result. The user's decision is its `isAllowed`. */
export const waitingIn = message => message.rounds?.at(-1)?.calls.filter(({ status }) => status === "waiting") ?? [];

export const undecidedIn = message => waitingIn(message).filter(({ isAllowed }) => isAllowed === undefined);

export const isSearch = ({ server, tool }) => !server && tool === "web_search";

export const isFileSearch = ({ server, name }) => !server && name === "file_search";

/** What the answer's searches of collections found. */
export const passagesOf = message =>
  callsIn(message).filter(isFileSearch).flatMap(({ sources }) => sources ?? []).filter(({ filename, text }) => filename && text);

/** Each question searches anew. So old passages do not fill the context, and a removed file is not cited again. */
export function withoutFileSearches(message) {
  const rounds = message.rounds?.map(round => ({ ...round, calls: round.calls.filter(call => !isFileSearch(call)) }));
  return { ...message, rounds: rounds?.filter(({ calls }) => calls.length > 0) };
}

/** Only such a source becomes a link. A file is on the computer of the tool that found it. */
export const isOnWeb = url => /^https?:\/\//i.test(url);

/** Null if the answer used no search. */
export function sourcesOf(message) {
  const searches = callsIn(message).filter(isSearch);
  return searches.length > 0 ? searches.flatMap(({ sources }) => sources ?? []).filter(({ url }) => isOnWeb(url) || /^file:/i.test(url)) : null;
}

/** Takes a chunk's `mesh.call`. Returns whether it began a round, which then has the message's text. */
export function takeCall(message, { round, ...call }) {
  const rounds = message.rounds ?? [], kept = message.kept ?? 0;
  const at = Math.min(kept + round - 1, rounds.length), isNew = at === rounds.length;
  const { content, thought, calls = [] } = isNew ? { content: message.content, thought: message.thought } : rounds[at];
  const known = calls.findIndex(({ id }) => id === call.id);
  message.rounds = rounds.toSpliced(at, 1, { content, thought, calls: known < 0 ? [...calls, call] : calls.with(known, call) });
  if (isNew) Object.assign(message, { content: "", thought: undefined, sharesRound: message.calls && true });
  // An answer that is stopped gets no label from the router.
  if (call.status === "completed") message.label ??= "external";
  return isNew;
}

/** What the next version of a message begins with, so that no call runs again. @param added typed functions of the last round */
export function keptOf({ rounds, label }, decisions = new Map(), added = []) {
  if (!rounds?.length) return {};
  const settle = call => call.status === "running" ? { ...call, status: "interrupted", output: interruption }
    : decisions.has(call.id) ? { ...call, isAllowed: decisions.get(call.id) } : call;
  const last = { ...rounds.at(-1), calls: [...rounds.at(-1).calls.map(settle), ...added] };
  return { rounds: rounds.with(-1, last), kept: rounds.length, label: label === "external" ? label : undefined };
}

const outputOf = ({ output, status, isAllowed }) => output ?? (status === "waiting" && !isAllowed ? refusal : interruption);

export const wireOf = call => ({ id: call.id, type: "function", function: { name: call.name, arguments: call.arguments } });

/** The rounds as the model wrote and read them, so the prompt cache has them. @param open calls whose results the router is to add */
export const tellRounds = (message, open = []) => (message.rounds ?? []).flatMap(({ content, thought, calls }) => [
  { role: "assistant", content, reasoning_content: thought, tool_calls: calls.map(wireOf) },
  ...calls.filter(call => !open.includes(call)).map(call => ({ role: "tool", tool_call_id: call.id, content: outputOf(call) })),
]);
