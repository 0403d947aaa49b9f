// The Tools button and the Search switch below the question, and the dialog in which a chat's tools are picked.

import { conversation, on } from "../chat/session.js";
import { call } from "../page/client.js";
import { $, element, set } from "../page/dom.js";
import { count } from "../page/format.js";
import { alwaysOf, choiceOf, choose, setAlways, setOffered, toolsOf, withTools } from "./choice.js";
import { visible } from "./visible.js";

const timeout = 120_000;   // ms; a server may have to start first
const maxDescription = 300;   // characters

let offered = { servers: [], search: false }, hasFailed = false;

const ask = async path => (await call(path, { signal: AbortSignal.timeout(timeout) })).json();
const choice = () => choiceOf(conversation());

/** What is picked stays in view when the mesh no longer offers it, so that it can be turned off. */
const serverNames = () => [...new Set([...offered.servers, ...choice()?.servers ?? []].map(({ name }) => name))];

export function startTools() {
  $("pick-tools").addEventListener("click", openPicker);
  $("web-search").addEventListener("input", () => change({ servers: [], ...choice(), search: $("web-search").checked }));
  for (const event of ["opened", "changed"]) on(event, draw);
  addEventListener("focus", refresh);   // the owner may have added a server in a terminal
  document.addEventListener("experts", () => hasFailed && refresh());
  refresh();
}

async function refresh() {
  hasFailed = false;
  try {
    offered = await ask("/mesh/tools");
    setOffered(offered.servers);
  } catch (error) {
    hasFailed = !(error.status < 500);   // whoever is refused has no tools
  }
  draw();
}

function change(next) {
  choose(conversation(), next);
  draw();
}

function draw() {
  const { servers = [], search = false } = choice() ?? {}, picked = servers.flatMap(({ tools }) => tools).length;
  $("pick-tools").hidden = serverNames().length === 0;
  set($("pick-tools"), picked > 0 ? `Tools: ${picked}` : "Tools");
  $("pick-tools").classList.toggle("picked", picked > 0);
  $("web-search").checked = search;
  $("web-search").parentElement.hidden = !offered.search && !search;
  drawPicks();
}

export const drawPicks = () => { $("picks").hidden = [...$("picks").children].every(({ hidden }) => hidden); };

export function openPicker() {
  $("tool-servers").replaceChildren(...serverNames().map(serverOf));
  $("tool-picker").showModal();
}

/** A server is asked for its tools only when it is opened, since that starts it. */
function serverOf(server) {
  const [tally, list] = [element("span", { className: "hint" }), element("ul")];
  const status = element("p", { role: "status" });
  const again = element("button", { type: "button", className: "small", textContent: "Try again", hidden: true, onclick: load });
  const all = element("input", { type: "checkbox", onchange: () => pick(all.checked ? names : []) });
  const whole = element("label", { hidden: true }, all, `All of ${server}`);
  const summary = element("summary", {}, element("b", { textContent: server }), " ", tally);
  const details = element("details", { ontoggle: () => details.open && load() }, summary, status, again, whole, list);
  const picked = () => toolsOf(choice(), server);
  let names = [];
  mark();
  return details;

  async function load() {
    if (document.activeElement === again) summary.focus();
    again.hidden = true;
    Object.assign(status, { className: "hint", textContent: "Loading its tools…" });
    const { tools = [], error } = await ask(`/mesh/tools/${encodeURIComponent(server)}`).catch(error => ({ error }));
    Object.assign(status, { className: error ? "bad" : "hint", textContent: error?.message ?? (tools.length > 0 ? "" : "It has no tools.") });
    again.hidden = !error;
    names = [...new Set([...tools.map(({ name }) => name), ...picked(), ...alwaysOf(server)])];
    list.replaceChildren(...names.map(name => rowOf(tools.find(tool => tool.name === name) ?? { name })));
    mark();
  }

  function rowOf({ name, description, allowed }) {
    const box = element("input", { type: "checkbox", value: name });
    box.onchange = () => pick(box.checked ? [...picked(), name] : picked().filter(other => other !== name));
    const revoke = element("button", {
      type: "button", className: "small", textContent: "Ask again", ariaLabel: `Ask again for ${visible(name)}`,
      onclick: () => { setAlways(server, name, false); always.remove(); box.focus(); mark(); },
    });
    const always = element("p", { className: "always" }, "Always allowed in this browser ", revoke);
    return element("li", {}, element("label", {}, box, element("code", { textContent: visible(name) })),
      element("p", { className: "hint", textContent: shorten(description ?? "") }),
      allowed ? element("p", { className: "always", textContent: "The owner lets it run without asking." }) : null,
      alwaysOf(server).includes(name) ? always : null);
  }

  function pick(tools) {
    change(withTools(choice(), server, tools));
    mark();
  }

  function mark() {
    const tools = picked(), always = alwaysOf(server).length;
    set(tally, [tools.length > 0 && `${count(tools.length, "tool")} picked`, always > 0 && `${always} always allowed`].filter(Boolean).join(", "));
    for (const box of list.querySelectorAll("input")) box.checked = tools.includes(box.value);
    whole.hidden = names.length < 2;
    all.checked = tools.length === names.length;
    all.indeterminate = tools.length > 0 && !all.checked;
  }
}

const shorten = text => text.length > maxDescription ? `${text.slice(0, maxDescription)}…` : text;
