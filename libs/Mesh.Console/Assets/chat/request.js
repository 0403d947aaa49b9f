// The request for an answer, and its stream.

import { isOnMesh } from "../conversations/sync.js";
import { isOnServer, modelOf } from "../experts/experts.js";
import { post, stream } from "../page/client.js";
import { areInstrumentsOpen } from "../page/panels.js";
import { requestOf } from "../settings/settings.js";
import { addTools } from "../tools/choice.js";
import { tellRounds, waitingIn } from "../tools/rounds.js";
import { follow, unreachable, watchSilence } from "./follow.js";
import { historyOf, withFiles } from "./history.js";

const slice = 8;   // ms of work before the page may draw and take input

/** For the last message of a conversation. An answer that has text or reasoning is continued. The router runs no tools for that. */
export function requestFor({ id, messages }, message) {
  const { system, ...request } = requestOf(), { content, thought } = message;
  const waiting = content || thought ? [] : waitingIn(message);
  request.messages = [...historyOf(messages.slice(0, -1), system), ...tellRounds(message, waiting)];
  request.mesh.detach = true;
  request.truncate = true;   // the answer says how many messages were left out
  if (!isOnMesh(id)) request.store = false;
  if (content || thought) {
    request.messages.push({ role: "assistant", content, reasoning_content: thought });
    request.continue_final_message = true;
  } else {
    addTools(request, message.picked, waiting);
  }
  const isConsensus = modelOf(request.model)?.consensus;
  if (isConsensus || request.continue_final_message) request.mesh.consensus = undefined;
  if (isConsensus || request.mesh.consensus) request.mesh.race = undefined;
  // Log-probabilities only fill the instruments. Not every server has them, and a member that refused them would lose its vote.
  return isConsensus || (isOnServer(request.model) && !areInstrumentsOpen()) ? withoutLogprobs(request) : request;
}

const withoutLogprobs = request => ({ ...request, logprobs: undefined, top_logprobs: undefined });

/** @param reader as for `follow`, with `onId`, which gets the id under which the router keeps the answer */
export async function* chunksOf(request, reader) {
  const body = { ...request, messages: await withFiles(request.messages) };
  let hasCalled = false;   // then asking again would run the call again
  try {
    for await (const chunk of sliced(send(body, reader))) {
      hasCalled ||= Boolean(chunk.mesh?.call);
      yield chunk;
    }
  } catch (error) {
    if (hasCalled || reader.signal.aborted || error.code !== "unsupported_value" || !error.param?.endsWith("logprobs")) throw error;
    reader.restart();
    yield* sliced(send(withoutLogprobs(body), reader));
  }
}

async function* send(body, reader) {
  const controller = new AbortController();
  reader.signal.throwIfAborted();
  reader.signal.addEventListener("abort", () => controller.abort());
  // It is not given up, since a slow upload is silent too.
  const silence = watchSilence(() => reader.onTrouble(unreachable));
  const response = await post("/v1/chat/completions", body, controller.signal).finally(silence.end);
  const id = response.headers.get("x-mesh-answer");
  reader.onTrouble("");
  if (id) reader.onId(id);
  yield* id ? follow(id, reader, { response, controller }) : stream(response);
}

/** Thousands of chunks can come at once, as from a consensus or a race. They would be one long task. */
export async function* sliced(chunks) {
  let since = performance.now();
  for await (const chunk of chunks) {
    yield chunk;
    if (document.hidden || performance.now() - since < slice) continue;   // a hidden page's timers are slow
    await new Promise(go => setTimeout(go));
    since = performance.now();
  }
}
