// One question or one answer in the log.

import { openCitations, passageList } from "../documents/sources.js";
import { allExperts, expertOf } from "../experts/experts.js";
import { thumbnails } from "../images/thumbnails.js";
import { show } from "../markdown/view.js";
import { copyButton } from "../page/clipboard.js";
import { $, element, iconButton, set } from "../page/dom.js";
import { count, speed } from "../page/format.js";
import { areInstrumentsOpen } from "../page/panels.js";
import { explore } from "../tokens/explore.js";
import { markOf } from "../tokens/mark.js";
import { undecidedIn } from "../tools/rounds.js";
import { addressesOf, citableIn, sourceList } from "../tools/steps.js";
import { callsOf } from "./calls.js";
import { isMixed, piecesOf } from "./chunks.js";
import { consensusOf } from "./consensus.js";
import { chips, searchedOf } from "./documents.js";
import { edit, resumeEdit } from "./edit.js";
import { thumbs } from "./feedback.js";
import { untoldOf } from "./history.js";
import { labelOf } from "./labels.js";
import { correctButton, memoriesOf } from "./memory.js";
import { raceOf } from "./race.js";
import { answerAgain, continueAnswer, isRunning } from "./session.js";

export function questionTurn(message) {
  const body = element("div", {}, message.images && thumbnails(message.images), message.documents && chips(message.documents),
    element("div", { className: "question", dir: "auto", textContent: message.content, hidden: message.content === "" }));
  const versions = element("span", { className: "versions" });
  const tools = element("div", { className: "tools" }, versions,
    editButton("Edit the question", () => edit(turn, body, tools, message)), copyButton("Copy the question", () => message.content));
  const turn = element("article", { className: "turn you" }, element("h3", { className: "hidden", textContent: "You" }), body, tools);
  resumeEdit(turn, body, tools, message);
  return { turn, versions };
}

const editButton = (label, onclick) => iconButton("pencil", label, onclick, { "data-act": "edit" });

/** An answer's turn, and what draws it again when it has grown and when it has ended. */
export function answerTurn(message, question) {
  const text = element("div", { className: "text" });
  const end = element("span", { className: "ending" });
  const answer = element("div", { className: "answer", role: "group" }, text, end);
  const [title, versions] = [element("h3"), element("span", { className: "versions" })];
  const tools = element("div", { className: "tools" }, versions);
  const thought = element("p", {}, new Text());
  const thoughts = element("details", { className: "thoughts", hidden: true }, element("summary", { textContent: "Reasoning" }), thought);
  const calls = callsOf(message);
  const label = element("p", { className: "label" });
  const dropped = element("p", { className: "hint dropped" });
  const parts = element("ol", { className: "parts", ariaLabel: "Who answered each part", hidden: true });
  const notes = element("div", { className: "answer-notes" });
  const turn = element("article", { className: "turn" }, title, label, dropped, calls.steps, thoughts, answer, parts, calls.form, notes, tools);
  explore(answer, () => piecesOf(message));
  openCitations(turn, message);

  const draw = () => {
    set(title, message.by ?? message.model ?? "mesh");
    thoughts.hidden = !message.thought;
    set(thoughts.firstChild, isRunning(message) && !message.content && !message.calls ? "Reasoning…" : "Reasoning");
    grow(thought.firstChild, message.thought ?? "");
    const pieces = isMixed(message) || areInstrumentsOpen() ? piecesOf(message) : [];
    answer.classList.toggle("tinted", isMixed(message) && $("tints").checked);
    answer.tabIndex = pieces.length > 0 ? 0 : -1;
    answer.ariaLabel = `Answer of ${title.textContent}.${pieces.length > 0 ? " Arrow keys move between tokens." : ""}`;
    show(text, message.content, pieces, markOf(pieces), addressesOf(message), citableIn(message));
    end.replaceChildren(...(areInstrumentsOpen() && pieces.at(-1)?.isEnd ? [markOf(pieces)(pieces.length - 1, "end")] : []));
    calls.draw();
    set(dropped, [searchedOf(message), droppedOf(message)].filter(Boolean).join(" "));
    dropped.hidden = !dropped.textContent;
    label.textContent = labelOf(message);
    label.classList.toggle("quarantined", message.label === "quarantined");
  };
  const finish = () => {
    draw();
    calls.finish();
    answer.ariaBusy = "false";
    parts.hidden = !Array.isArray(message.parts);
    parts.replaceChildren(...(parts.hidden ? [] : message.parts).map(part =>
      element("li", {}, element("b", { textContent: part.expert ?? "nobody" }), ` answered “${part.question}”`)));
    answer.hidden = (message.finish === "tool_calls" || Boolean(message.rounds)) && message.content === "";
    notes.replaceChildren(...failureOf(message), ...passageList(message, turn), ...sourceList(message), ...warningsOf(message),
      ...fallbackOf(message), ...whyOf(message), ...consensusOf(message), ...raceOf(message), ...memoriesOf(message));
    tools.replaceChildren(versions,
      ...(canContinue(message) ? [continueButton(message)] : []),
      ...(message.content ? [copyButton("Copy the answer", () => message.content)] : []),
      ...(message.content && !message.calls ? [editButton("Edit the answer", () => edit(turn, answer, tools, message))] : []),
      ...(isAsking(message) ? [] : [iconButton("again", "Answer again", () => answerAgain(message), { className: "quiet again" })]),
      ...(message.content && message.id ? [...thumbs(message, question), correctButton(message, question, notes)] : []),
      element("span", { className: "finish", "data-finish": message.finish ?? "stopped", textContent: endingOf(message) }),
      element("span", { className: "figures", textContent: figuresOf(message) }));
    resumeEdit(turn, answer, tools, message);
  };
  if (isRunning(message)) answer.ariaBusy = "true"; else finish();
  return { turn, versions, draw, finish };
}

/** Appending keeps a selection, and the layout of the lines before. */
function grow(node, text) {
  if (!text.startsWith(node.data)) node.data = text;
  else if (text.length > node.length) node.appendData(text.slice(node.length));
}

const isAtLimit = ({ usage, limit }) => usage?.completion_tokens >= limit;

export const isAsking = message => undecidedIn(message).length > 0;

export function canContinue(message) {
  if (message.calls || isAsking(message) || !(message.content || message.thought || message.rounds)) return false;
  if (message.finish === "length") return message.hasRoom ?? (!message.usage || isAtLimit(message));
  return message.finish !== "stop" || message.content === "";
}

const continueButton = message => element("button", {
  type: "button", className: "small continue", textContent: "Continue", onclick: () => { continueAnswer(message); $("question").focus(); },
});

function endingOf(message) {
  switch (message.finish) {
    case "stop": return "Complete";
    case "stop string": return `Stop string ${JSON.stringify(message.stop)}`;
    case "length":
      return isAtLimit(message) ? `Cut off: max tokens (${message.limit})` : message.hasRoom ? "Cut off" : "Cut off: the context window is full";
    case "edited": return "Edited";
    case "tool_calls": return count(message.calls.length, "call");
    case "waiting": return "Waiting for you";
    case "stopped": return "Stopped";
    case "error": return message.content || message.rounds ? "Interrupted" : "No answer";
    default: return message.finish ?? "Unfinished";
  }
}

function figuresOf(message) {
  if (!message.usage) return "";
  const cameAtOnce = message.consensus || message.race?.samples.length > 0;
  return [count(message.usage.completion_tokens, "token"), !cameAtOnce && speed(message.speed)].filter(Boolean).join(" · ");
}

const droppedOf = ({ dropped }) =>
  dropped ? `The chat is too long for the model's context, so ${count(dropped, "earlier message")} ${dropped > 1 ? "were" : "was"} left out for this answer.` : "";

const warningsOf = message =>
  [...message.warnings ?? [], untoldOf(message)].filter(Boolean).map(textContent => element("p", { className: "warning", textContent }));

const failureOf = ({ failure }) => failure ? [element("p", { className: "failed", textContent: failure })] : [];

/** A chosen model, or the only one, needs no reason. A fallback and a consensus have given theirs. */
const whyOf = ({ why = [], model, fallback, consensus }) => fallback || consensus || expertOf(model) || allExperts().length === 1 ? []
  : why.map(textContent => element("p", { className: "hint reason", textContent }));

const fallbackOf = ({ fallback }) =>
  fallback ? [element("p", { className: "hint fallback", textContent: `${fallback.leader} was not available, so ${fallback.model} answered.` })] : [];
