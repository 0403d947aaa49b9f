// The request for an answer, and its stream.

import { isOnServer, modelOf } from "../experts/experts.js";
import { stream } from "../page/client.js";
import { areInstrumentsOpen } from "../page/panels.js";
import { requestOf } from "../settings/settings.js";
import { historyOf, withFiles } from "./history.js";

const slice = 8;   // ms of work before the page may draw and take input

/** An answer that has text or reasoning is continued. */
export function requestFor(before, { content, thought }) {
  const { system, ...request } = requestOf();
  request.messages = historyOf(before, system);
  if (content || thought) {
    request.messages.push({ role: "assistant", content, reasoning_content: thought });
    request.continue_final_message = true;
  }
  const isConsensus = modelOf(request.model)?.consensus;
  if (isConsensus || request.continue_final_message) request.mesh.consensus = undefined;
  // Log-probabilities only fill the instruments. Not every server has them, and a member that refused them would lose its vote.
  return isConsensus || (isOnServer(request.model) && !areInstrumentsOpen()) ? withoutLogprobs(request) : request;
}

const withoutLogprobs = request => ({ ...request, logprobs: undefined, top_logprobs: undefined });

/** @param restart is called if the chunks so far do not count, because the request is sent again */
export async function* chunksOf(request, restart, signal) {
  const body = { ...request, messages: await withFiles(request.messages) };
  try {
    yield* send(body, signal);
  } catch (error) {
    if (signal.aborted || error.code !== "unsupported_value" || !error.param?.endsWith("logprobs")) throw error;
    restart();
    yield* send(withoutLogprobs(body), signal);
  }
}

/** Thousands of chunks can come at once, as from a consensus. They would be one long task. */
async function* send(body, signal) {
  let since = performance.now();
  for await (const chunk of stream("/v1/chat/completions", body, signal)) {
    yield chunk;
    if (document.hidden || performance.now() - since < slice) continue;   // a hidden page's timers are slow
    await new Promise(go => setTimeout(go));
    since = performance.now();
  }
}
