// What the model is shown of a conversation.

import { dataUrlOf } from "../images/files.js";
import { checkTotal } from "../images/read.js";
import { tellRounds, wireOf } from "../tools/rounds.js";
import { promptOf } from "./documents.js";

/** An answer that was cut off inside of a call has none that could be told. */
const callsOf = message => message.finish === "tool_calls" ? message.calls ?? [] : [];

const hasText = message => message.content !== "" || message.images?.length > 0 || message.documents?.length > 0 || callsOf(message).length > 0;

const hasSaid = message => hasText(message) || message.rounds?.length > 0;

/** The system prompt and every question that got an answer, calls and their results included, and the question asked now. */
export function historyOf(messages, system) {
  const turns = messages.filter((message, i) => hasSaid(message) && (message.role === "assistant" || i + 1 >= messages.length || hasSaid(messages[i + 1])));
  const told = turns.flatMap(message => [...tellRounds(message), ...hasText(message) ? tell(message) : []]);
  return [...(system ? [{ role: "system", content: system }] : []), ...told];
}

export const imagesOf = messages => messages.flatMap(message => message.images ?? []);

/** A history as it is sent: the files of each question's images, and then its text. */
export function withFiles(history) {
  checkTotal(imagesOf(history));
  return Promise.all(history.map(async ({ images, ...message }) => {
    if (!images) return message;
    const parts = (await Promise.all(images.map(dataUrlOf))).map(url => ({ type: "image_url", image_url: { url } }));
    return { ...message, content: message.content ? [...parts, { type: "text", text: message.content }] : parts };
  }));
}

function tell(message) {
  const { role, images, documents = [] } = message;
  const content = documents.map(promptOf).join("") + message.content;
  const calls = callsOf(message);
  if (calls.length === 0) return [{ role, content, images }];
  const results = calls.filter(call => call.result !== undefined);
  return [
    { role, content, tool_calls: calls.map(wireOf) },
    ...results.map(call => ({ role: "tool", tool_call_id: call.id, content: call.result })),
  ];
}
