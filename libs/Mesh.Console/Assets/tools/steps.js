// The rounds of an answer on the page: their text, each call with its state and result, and the buttons of a call that waits.

import { layOut } from "../chat/arguments.js";
import { isRunning } from "../chat/session.js";
import { show } from "../markdown/view.js";
import { element } from "../page/dom.js";
import { setAlways } from "./choice.js";
import { isFileSearch, isOnWeb, isSearch, passagesOf, sourcesOf, undecidedIn } from "./rounds.js";
import { inOrder, visible } from "./visible.js";

const states = { running: "Running…", completed: "Done", failed: "Failed", denied: "Not allowed", interrupted: "Interrupted" };

/** @param onDecided is called once every waiting call has its decision in `decisions`, by id */
export function stepsOf(message, onDecided) {
  const list = element("div", { className: "rounds" }), shown = [], decisions = new Map();
  const next = () => undecidedIn(message).find(({ id }) => !decisions.has(id));
  const ask = () => shown.at(-1).calls.find(({ call }) => call === next()).node.focus();
  const decide = (call, isAllowed) => {
    decisions.set(call.id, isAllowed);
    if (next()) ask(); else onDecided();
  };
  const draw = () => (message.rounds ?? []).forEach((round, i) => {
    const { node, text, calls } = shown[i] ??= roundOf(round, list);
    show(text, round.content, [], null, addressesOf(message), citableIn(message));
    round.calls.forEach((call, j) => {
      const old = calls[j], state = stateOf(call, message);
      if (old?.call === call && old.state === state) return;
      calls[j] = { call, state, node: state === "asks" ? questionOf(call, decide) : callOf(call, state, old?.node.open) };
      const hadFocus = old?.node.contains(document.activeElement);
      if (old) old.node.replaceWith(calls[j].node); else node.append(calls[j].node);
      if (hadFocus) calls[j].node.querySelector("summary")?.focus();
    });
  });
  return { list, draw, decisions, next, ask };
}

/** The only addresses that may be links; undefined if the answer used no search. */
export const addressesOf = message => sourcesOf(message)?.map(({ url }) => url).filter(isOnWeb);

/** The numbers that may be citations. */
export const citableIn = message => passagesOf(message).map(({ number }) => number);

export function sourceList(message) {
  const items = (sourcesOf(message) ?? []).map(({ url, title, number }) => element("li", number ? { value: number } : {},
    isOnWeb(url) ? element("a", { href: url, target: "_blank", rel: "noopener noreferrer nofollow", dir: "auto", textContent: title || url })
      : element("bdi", {}, title || url),
    ` ${isOnWeb(url) ? element("a", { href: url }).host : url}`));
  return items.length > 0 ? [element("ol", { className: "sources", ariaLabel: "Sources" }, ...items)] : [];
}

function roundOf({ thought }, list) {
  const text = element("div", { className: "text" });
  const node = list.appendChild(element("div", {},
    thought ? element("details", { className: "thoughts" }, element("summary", {}, "Reasoning"), element("p", {}, thought)) : null,
    element("div", { className: "answer" }, text)));
  return { node, text, calls: [] };
}

function stateOf(call, message) {
  const { status, isAllowed } = call, runs = isRunning(message);
  if (status === "running" || (status === "waiting" && isAllowed)) return runs ? "running" : "interrupted";
  if (status !== "waiting") return status;
  return !undecidedIn(message).includes(call) ? "denied" : runs ? "waiting" : "asks";
}

/** The router goes by `name`, and an imported file may say something else beside it. */
export function titleOf({ name, server, tool }) {
  return visible(!server ? name : `${server}: ${tool}${name === `${server}__${tool}` ? "" : ` (${name})`}`);
}

function queryOf(call) {
  try {
    return String(JSON.parse(call.arguments).query ?? "");
  } catch {
    return "";
  }
}

const argumentsOf = call => element("pre", { dir: "ltr", textContent: visible(layOut(call.arguments)) });

function callOf(call, state, open = false) {
  const title = isSearch(call) ? `Search: “${visible(queryOf(call))}”`
    : isFileSearch(call) ? `Search in documents: “${visible(queryOf(call))}”` : titleOf(call);
  return element("details", { className: "call", "data-state": state, open },
    element("summary", {}, element("b", { textContent: title }), " ", element("span", { className: "state" }, states[state] ?? "Waiting")),
    element("p", {}, "Arguments"), argumentsOf(call),
    ...typeof call.output !== "string" ? []
      : [element("p", {}, "Result"), element("pre", { className: "output", tabIndex: 0, textContent: inOrder(call.output) })]);
}

function questionOf(call, decide) {
  let hasSetAlways = false;
  const button = (textContent, isAllowed, isAlways = false) => element("button", {
    type: "button", textContent, ariaPressed: "false",
    onclick: ({ target, detail }) => {
      if (detail > 1) return;   // the second half of a double click may land on a call that has just appeared
      for (const each of buttons.children) each.ariaPressed = String(each === target);
      if (isAlways !== hasSetAlways) setAlways(call.server, call.tool, hasSetAlways = isAlways);
      decide(call, isAllowed);
    },
  });
  const buttons = element("div", { className: "row asks" },
    button("Allow once", true), button("Always allow", true, true), button("Don't allow", false));
  return element("div", { className: "call", "data-state": "asks", role: "group", ariaLabel: `Call of ${titleOf(call)}`, tabIndex: -1 },
    element("div", {}, element("b", { textContent: titleOf(call) }), " ", element("span", { className: "state asks" }, "Needs your approval"),
      element("span", { className: "state passed" }, states.denied)),
    argumentsOf(call), buttons);
}
