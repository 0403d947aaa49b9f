// A thumb up or down, which the router keeps and learns from. Pressed again, it is taken back.

import { call, post } from "../page/client.js";
import { announce, element, iconButton } from "../page/dom.js";
import { isGuest } from "../page/pages.js";
import { piecesOf } from "./chunks.js";
import { conversation } from "./session.js";

/** What became of a thumb, by the header x-mesh-learned. */
const outcomes = new Map([
  ["yes", "Saved for learning."],
  ["unknown_answer", "Saved, but not used for learning: the router no longer has this answer."],
  ["halted", "Saved, but not used for learning: the mesh is halted."],
  ["unavailable", "Saved, but not used for learning: the database is unavailable."],
]);

const pressed = new Set();   // for each answer that has a thumb, the function that shows its thumbs
const stored = new WeakMap();   // conversation -> a promise of the latest vote on each answer
const timeout = 30_000, maxSkew = 86_400_000;   // ms

/** The router has the ratings, so they show after a reload and on other devices. None is older than its chat. */
async function readVotes({ all: [first] }) {
  const since = new Date(Math.max(0, first.order - maxSkew)).toISOString();
  const lines = await (await call(`/mesh/feedback?since=${since}`, { signal: AbortSignal.timeout(timeout) })).text();
  return new Map(lines.split("\n").filter(Boolean).map(line => JSON.parse(line)).map(({ completion_id, vote }) => [completion_id, vote]));
}

/** All feedback was forgotten, so no thumb is pressed any more. */
export const releaseThumbs = () => pressed.forEach(show => show(null, ""));

export function thumbs(message, question) {
  const buttons = ["up", "down"].map(vote =>
    iconButton(vote, vote === "up" ? "Good answer" : "Bad answer", event => press(event.currentTarget, vote), { ariaPressed: "false" }));
  const outcome = element("span", { className: "outcome" });
  const isNew = piecesOf(message).length > 0;
  let last = isNew || isGuest() ? Promise.resolve() : restore(conversation());
  return [...buttons, outcome];

  async function restore(chat) {
    if (!stored.has(chat)) stored.set(chat, readVotes(chat).catch(() => new Map()));   // the header says what is wrong with the router
    show(buttons[["up", "down"].indexOf((await stored.get(chat)).get(message.id))], "");
  }

  /** Clicks reach the router in their order: else it could keep a thumb that was taken back. */
  function press(button, vote) {
    last = last.then(() => button.ariaPressed === "true" ? takeBack() : rate(button, vote));
  }

  async function rate(button, vote) {
    try {
      const response = await post("/mesh/feedback",
        { completion_id: message.id, vote, model: message.model, prompt: question.content, answer: message.content, weights: weightsOf(message) });
      show(button, outcomes.get(response.headers.get("x-mesh-learned")) ?? "Kept.");
    } catch (error) {
      say(`Failed to save the rating: ${error.message}`, true);
    }
  }

  async function takeBack() {
    try {
      await call(`/mesh/learning/feedback?${new URLSearchParams({ completion_id: message.id })}`, { method: "DELETE" });
      show(null, "Rating removed.");
    } catch (error) {
      say(`Failed to remove the rating: ${error.message}`, true);
    }
  }

  function show(button, text) {
    for (const each of buttons) each.ariaPressed = String(each === button);
    if (button) pressed.add(show); else pressed.delete(show);
    say(text, false);
  }

  function say(text, isFailure) {
    outcome.classList.toggle("failed", isFailure);
    outcome.textContent = text;
    if (text) announce(text);
  }
}

/** The mean weight of each expert over the answer's tokens. */
function weightsOf(message) {
  const tokens = piecesOf(message).flatMap(piece => piece.tokens);
  const sums = {};
  for (const token of tokens)
    for (const { expert, weight } of token.votes ?? []) sums[expert] = (sums[expert] ?? 0) + weight / tokens.length;
  return Object.fromEntries(Object.entries(sums).map(([expert, share]) => [expert, Math.min(1, share)]));
}
