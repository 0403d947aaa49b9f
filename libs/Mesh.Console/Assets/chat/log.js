// The log: the turns of the conversation in view, kept at its end while an answer grows.

import { $, announce } from "../page/dom.js";
import { undecidedIn } from "../tools/rounds.js";
import { titleOf } from "../tools/steps.js";
import { relabel } from "./labels.js";
import { answerTurn, questionTurn } from "./turns.js";
import { conversation, isRunning, on } from "./session.js";
import { drawVersions } from "./versions.js";

const maxAnnounced = 4000;   // characters
const turns = new WeakMap();   // message -> its turn
let frame = 0, isFollowing = true, top = 0;

// Turns also grow later, when a formula is set or an image loads.
const growth = new ResizeObserver(follow);

/** An answer that goes on from a call's result belongs to the same question as the call. */
const questionOf = (i, messages) => messages.slice(0, i).findLast(message => message.role === "user") ?? { content: "" };

function turnOf(message, i, messages) {
  const runs = isRunning(message);
  // An answer can end out of view, and an unfinished one can be followed later.
  if (turns.get(message)?.runs !== runs)
    turns.set(message, { runs, ...message.role === "user" ? questionTurn(message) : answerTurn(message, questionOf(i, messages)) });
  return turns.get(message);
}

/** Shows what the conversation has now; turns that stay are left as they are. */
function show() {
  const { messages } = conversation();
  const wanted = new Set(messages.map((message, i) => turnOf(message, i, messages).turn));
  for (const turn of [...$("log").children].filter(turn => !wanted.has(turn))) {
    turn.remove();
    growth.unobserve(turn);
  }
  messages.forEach((message, i) => {
    const { turn, versions, draw } = turns.get(message);
    drawVersions(versions, message);
    if (turn.isConnected) return;
    draw?.();
    $("log").insertBefore(turn, $("log").children[i]);
    growth.observe(turn);
  });
  $("welcome").hidden = messages.length > 0;
}

function follow() {
  if (!isFollowing) return;
  $("log").scrollTop = $("log").scrollHeight;
  top = $("log").scrollTop;
}

/** Who scrolls up is left there, until they are at the end again. */
function scrolled() {
  const { scrollHeight, scrollTop, clientHeight } = $("log");
  const below = scrollHeight - scrollTop - clientHeight;
  if (scrollTop < top && below > 2) isFollowing = false;
  else if (scrollTop > top && below < 60) isFollowing = true;
  top = scrollTop;
}

/** At the message of a key, or else at the end. */
function showAt(key) {
  show();
  const found = turns.get(conversation().messages.find(message => message.key === key));
  isFollowing = !found;
  if (found) found.turn.scrollIntoView(); else follow();
}

/** What was quarantined since is marked, also when nobody asks anything. */
const check = () => relabel(conversation().messages, message => turns.get(message)?.draw());

const redraw = () => conversation().messages.forEach(message => turns.get(message)?.draw?.());

export function startLog() {
  on("opened", key => { showAt(key); check(); });
  on("changed", () => { show(); check(); });
  on("started", () => showAt());
  on("grew", () => {
    frame ||= requestAnimationFrame(() => {
      frame = 0;
      const growing = conversation().messages.findLast(message => isRunning(message));
      turns.get(growing)?.draw();
    });
  });
  on("ended", ({ message, failure }) => {
    if (failure?.code === "quarantined_value") check();
    if (turns.get(message)?.runs) Object.assign(turns.get(message), { runs: false }).finish();
    const asking = undecidedIn(message);
    if (asking.length > 0) announce(`${message.model} asks for your approval to call ${asking.map(titleOf).join(", ")}.`);
    else if (message.finish === "tool_calls") announce(`${message.model} calls ${message.calls.map(call => call.name).join(", ")} and waits for the result.`);
    else if (message.content) announce(`${message.model} says: ${message.content.slice(0, maxAnnounced)}`);
  });
  $("log").addEventListener("scroll", scrolled);
  // What a click opens must stay where it is.
  $("log").addEventListener("click", () => { isFollowing &&= isRunning(); }, { capture: true });
  growth.observe($("log"));
  for (const field of [$("markdown"), $("tints")]) field.addEventListener("input", redraw);
  document.addEventListener("instruments", redraw);
}
