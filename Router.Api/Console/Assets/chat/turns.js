// One question or one answer in the log.

import { thumbnails } from "../images/thumbnails.js";
import { show } from "../markdown/view.js";
import { copyButton } from "../page/clipboard.js";
import { element, iconButton } from "../page/dom.js";
import { count } from "../page/format.js";
import { explore } from "../tokens/explore.js";
import { markOf } from "../tokens/mark.js";
import { callsOf } from "./calls.js";
import { piecesOf } from "./chunks.js";
import { consensusOf } from "./consensus.js";
import { edit } from "./edit.js";
import { thumbs } from "./feedback.js";
import { labelOf } from "./labels.js";
import { correctButton, memoriesOf } from "./memory.js";
import { answerAgain } from "./session.js";

export function questionTurn(message) {
  const body = element("div", {}, message.images && thumbnails(message.images),
    element("div", { className: "question", textContent: message.content, hidden: message.content === "" }));
  const turn = element("article", { className: "turn you" }, element("h3", { textContent: "You" }), body);
  const tools = element("div", { className: "tools" },
    iconButton("pencil", "Edit the question", () => edit(turn, body, tools, message)), copyButton("Copy the question", () => message.content));
  turn.append(tools);
  return turn;
}

/** An answer's turn, and what draws it again when it has grown and when it has ended. */
export function answerTurn(message, question) {
  const text = element("div", { className: "text" });
  const end = element("span", { className: "ending" });
  const answer = element("div", { className: "answer", role: "group", ariaLabel: `Answer of ${message.model}. Arrow keys move between tokens.` }, text, end);
  const tools = element("div", { className: "tools" });
  const thought = element("p");
  const thoughts = element("details", { className: "thoughts", hidden: true }, element("summary", { textContent: "Reasoning" }), thought);
  const calls = callsOf(message);
  const label = element("p", { className: "label" });
  const parts = element("ol", { className: "parts", ariaLabel: "Who answered each part", hidden: true });
  const notes = element("div", { className: "answer-notes" });
  const turn = element("article", { className: "turn" }, element("h3", { textContent: message.model ?? "mesh" }), label, thoughts, answer, parts, calls.form, notes, tools);
  explore(answer, () => piecesOf(message));

  const draw = () => {
    thoughts.hidden = !message.thought;
    thought.textContent = message.thought ?? "";
    const pieces = piecesOf(message);
    show(text, message.content, pieces, markOf(pieces));
    calls.draw();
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
    answer.hidden = message.finish === "tool_calls" && message.content === "";
    const pieces = piecesOf(message);
    end.replaceChildren(...(pieces.at(-1)?.isEnd ? [markOf(pieces)(pieces.length - 1, "end")] : []));
    notes.replaceChildren(...fallbackOf(message), ...consensusOf(message), ...memoriesOf(message));
    tools.replaceChildren(
      ...(answer.hidden ? [] : [copyButton("Copy the answer", () => message.content)]),
      iconButton("again", "Answer again", () => answerAgain(message), { className: "quiet again" }),
      ...(message.content && message.id ? [...thumbs(message, question), correctButton(message, question, notes)] : []),
      element("span", { className: `finish ${message.finish ?? ""}`.replace("stop string", "stop-string"), textContent: endingOf(message) }),
      element("span", { className: "figures", textContent: figuresOf(message) }));
  };
  if (message.finish) finish(); else answer.ariaBusy = "true";
  return { turn, draw, finish };
}

function endingOf(message) {
  switch (message.finish) {
    case "stop": return "Complete";
    case "stop string": return `Stop string ${JSON.stringify(message.stop)}`;
    case "length": return message.usage?.completion_tokens >= message.limit ? `Cut off: max tokens (${message.limit})` : "Cut off: the context window is full";
    case "tool_calls": return count(message.calls.length, "call");
    case "stopped": return "Stopped";
    case "error": return message.content ? "Interrupted" : "No answer";
    default: return message.finish ?? "";
  }
}

function figuresOf({ usage, seconds }) {
  if (!usage) return "";
  return `${usage.prompt_tokens} + ${count(usage.completion_tokens, "token")} · ${(usage.completion_tokens / Math.max(seconds, 1e-3)).toFixed(1)} tokens/s`;
}

const fallbackOf = ({ fallback }) =>
  fallback ? [element("p", { className: "hint fallback", textContent: `${fallback.leader} was not available, so ${fallback.model} answered.` })] : [];
