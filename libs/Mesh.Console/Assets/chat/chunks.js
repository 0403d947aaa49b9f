// From the chunks of a stream to the text of an answer and its pieces: a run of text with the tokens that made it.

import { contextLength, expertOf } from "../experts/experts.js";
import { takeCall } from "../tools/rounds.js";

const states = new WeakMap();   // message -> { pieces, experts, held, raw, since, finish }; none once it was read back from storage

export const piecesOf = message => states.get(message)?.pieces ?? [];

/** Whether more than one expert had weight in it. */
export const isMixed = message => states.get(message)?.experts.size > 1;

/** Why the stream ended. It is no part of the message yet, since the usage follows and a whole message is saved only once. */
export const finishOf = message => states.get(message).finish ?? "stop";

/** Empties an answer, or takes it back to the one that it continues. */
export function begin(message, model, earlier) {
  Object.assign(message, { model, content: earlier?.content ?? "", thought: earlier?.thought, id: undefined, calls: undefined, dropped: undefined });
  delete message.searched;
  if (message.rounds) Object.assign(message, { rounds: message.kept ? message.rounds.slice(0, message.kept) : undefined, sharesRound: undefined });
  const pieces = piecesOf(earlier).filter(({ isEnd }) => !isEnd);
  if (pieces.length === 0 && message.content) pieces.push({ from: 0, to: message.content.length, tokens: [] });
  states.set(message, { pieces, experts: new Set(states.get(earlier)?.experts), held: [], raw: "" });
}

/** For an answer whose chunks do not come as they are written. */
export const withoutSpeed = message => { states.get(message).since = NaN; };

/** Adds a chunk to its answer; the tokens that came with it. */
export function take(message, chunk, request) {
  const choice = chunk.choices[0];
  const tokens = chunk.mesh?.tokens ?? [];
  message.id ??= chunk.id;
  const state = states.get(message);
  if (chunk.mesh?.call && takeCall(message, chunk.mesh.call)) Object.assign(state, { pieces: [], held: [], raw: "" });
  const warnings = [...chunk.mesh?.file_warnings ?? [], ...chunk.mesh?.tool_warnings ?? []];
  if (warnings.length > 0) message.warnings = [...new Set([...message.warnings ?? [], ...warnings])];
  if (chunk.mesh?.context_tokens) message.context = chunk.mesh.context_tokens;
  if (chunk.usage) measure(message, chunk.usage, state);
  if (chunk.mesh?.label) Object.assign(message, { label: chunk.mesh.label, override: chunk.mesh.override });
  if (chunk.mesh?.parts) message.parts = chunk.mesh.parts.map(({ question, expert }) => ({ question, expert }));
  if (chunk.mesh?.why) message.why = chunk.mesh.why;
  if (chunk.mesh?.fallback) message.fallback = chunk.mesh.fallback;
  if (chunk.mesh?.consensus) message.consensus = chunk.mesh.consensus;
  if (chunk.mesh?.race) message.race = chunk.mesh.race;
  if (chunk.mesh?.memories) message.memories = chunk.mesh.memories;
  if (chunk.mesh?.searched_files) message.searched = chunk.mesh.searched_files;
  if (!choice) return tokens;

  if (tokens.length > 0) state.since ??= performance.now();
  for (const { expert, weight } of tokens.flatMap(token => token.votes ?? []))
    if (weight > 0) state.experts.add(expert);
  message.by = state.experts.size === 1 ? expertOf([...state.experts][0])?.name : undefined;
  const listed = choice.logprobs?.content ?? [];
  tokens.forEach((token, i) => { token.top = listed[i]?.top_logprobs; state.raw += token.text; });
  const text = choice.delta.content ?? "";
  for (const piece of choice.delta.tool_calls ?? []) call(message, piece);
  if (choice.delta.reasoning_content) message.thought = (message.thought ?? "") + choice.delta.reasoning_content;
  if (message.thought && message.content === "") state.held = [];   // tokens of the thought and its marks are no part of the answer
  if (message.calls) state.held = [];   // nor are those of a call
  const isEnd = tokens.length > 0 && text === "" && listed.length < tokens.length && (tokens[0].mode !== "server" || tokens.at(-1).text === "");
  if (text !== "" || isEnd) {
    add(state, message.content.length, text, tokens, isEnd);
    message.content += text;
  } else if (!choice.delta.reasoning_content) {
    state.held.push(...tokens);   // half a character, or the start of a stop string: told with the text that it becomes part of
  }
  if (choice.finish_reason) finish(message, choice.finish_reason, state, request);
  return tokens;
}

/** The tokens of the conversation up to the end of an answer. With tools, its usage is the sum of several rounds. */
export const contextOf = message => message?.context ?? message?.usage?.total_tokens;

/** The speed leaves out loading and reading. An answer that came at once has none, nor has one that waited for tools. */
function measure(message, usage, { since }) {
  const seconds = (performance.now() - since) / 1000;
  message.usage = usage;
  message.hasRoom = contextOf(message) + 1 < (contextLength(message.model) ?? Infinity);
  if (seconds > 0.1 && !message.rounds) message.speed = (usage.completion_tokens - 1) / seconds;
}

/** A call comes with its name and id, then its arguments grow. */
function call(message, { index, id, function: piece }) {
  message.calls ??= [];
  message.calls[index] ??= { id, name: piece.name, arguments: "" };
  message.calls[index].arguments += piece.arguments ?? "";
}

function add(state, from, text, tokens, isEnd) {
  if (state.held.length === 0 && tokens.length > 1 && tokens.map(token => token.text).join("") === text) {
    for (const token of tokens) {
      state.pieces.push({ from, to: from + token.text.length, tokens: [token] });
      from += token.text.length;
    }
  } else {
    state.pieces.push({ from, to: from + text.length, tokens: [...state.held, ...tokens], isEnd });
  }
  state.held = [];
}

/** OpenAI says "stop" of an end that the model chose and of a stop string alike; the trace tells them apart. */
function finish(message, reason, state, request) {
  const stop = request.stop?.find(stop => state.raw.includes(stop));
  const isStopString = reason === "stop" && stop !== undefined && !state.pieces.at(-1)?.isEnd;
  state.finish = isStopString ? "stop string" : reason;
  if (reason === "tool_calls" && !message.calls) state.finish = "waiting";   // an older page would drop "tool_calls" without `calls`
  if (isStopString) message.stop = stop;
  if (reason === "length") message.limit = request.max_completion_tokens;
}
