// What a request asks for. Every field of the dialog and the model beside the question box survive a reload, for their user alone.

import { notice } from "../markdown/blocks.js";
import { $ } from "../page/dom.js";
import { outcomeAt } from "../page/outcome.js";
import { ownFolder, readOwn, watchOwn, writeOwn } from "../page/spaces.js";
import { useTheme } from "../page/theme.js";
import { thinkingOf } from "./thinking.js";
import { readTools } from "./tools.js";

const most = { stops: 4, stopCharacters: 256 };   // OpenAI's four, and the router's length
const racers = 4;   // the number that docs/reference/results.md measures
const escapes = { "\\n": "\n", "\\t": "\t", "\\\\": "\\" };

// Version 1 stored its defaults too, which the user never chose.
const version = 2, formerDefaults = { temperature: "0", top_p: "1", max_tokens: "200" };

const fields = () => [...$("settings-form").elements, $("model")].filter(field => field.name);
const valueOf = field => field.type === "checkbox" ? field.checked : field.value;

let beforeReset = null;   // the settings that Undo brings back
let atOpening = {};   // the settings when the dialog was opened

export function startSettings() {
  ownFolder.then(() => queueMicrotask(() => show(readSettings())));   // behind what was typed meanwhile
  $("settings-form").addEventListener("input", keep);
  $("model").addEventListener("input", keep);
  $("defaults").addEventListener("click", reset);
  $("undo-reset").addEventListener("click", () => {
    replace(beforeReset);
    offerUndo(null);
    $("defaults").focus();
  });
  $("open-settings").addEventListener("click", () => { atOpening = readSettings(); $("settings").showModal(); });
  $("settings").addEventListener("close", rejectInvalid);
  // Each tab keeps its model: another one must not get the next question unnoticed.
  watchOwn("settings", () => {
    $("settings-form").reset();
    show({ ...readSettings(), model: undefined });
  });
  $("notice").textContent = notice;
  $("markdown").disabled = notice !== "";
  useTheme($("theme"));
  check();
}

/** Escape closes the dialog whatever its fields hold. A number goes back to what it was. A longer text stays, to be mended. */
function rejectInvalid() {
  const faults = fields().filter(field => !field.validity.valid).map(field => {
    const name = field.labels[0].firstChild.data.split(",")[0].trim(), reason = field.validationMessage;
    if (field.type !== "number") return `${name} will not be used. ${reason}`;
    field.value = atOpening[field.name] ?? "";
    if (!field.validity.valid) field.value = "";
    keep({ target: field });
    return `${name} was not changed. ${reason}`;
  });
  if (faults.length > 0) outcomeAt($("open-settings")).fail(faults.join(" "));
}

/** A second click must not take the place of what the first one cleared. */
function reset() {
  offerUndo(beforeReset ?? { ...readSettings(), ...Object.fromEntries(fields().map(field => [field.name, valueOf(field)])) });
  replace({});
}

function offerUndo(settings) {
  beforeReset = settings;
  $("undo-reset").hidden = !settings;
}

/** The model is not in the dialog, and stays. */
function replace(settings) {
  const next = { ...settings, version, model: $("model").value };
  $("settings-form").reset();
  writeOwn("settings", next);
  show(next);
}

function show(settings) {
  for (const field of fields()) restore(field, settings[field.name]);
  for (const field of [$("theme"), $("tints"), $("markdown")]) field.dispatchEvent(new Event("input"));
  check();
  tell();
}

function readSettings() {
  const kept = readOwn("settings");
  if (kept?.constructor !== Object) return {};
  return kept.version ? kept : Object.fromEntries(Object.entries(kept).filter(([name, value]) => formerDefaults[name] !== value));
}

function restore(field, value) {
  if (field.type === "checkbox") {
    if (typeof value === "boolean") field.checked = value;
  } else if (typeof value === "string") {
    if (field === $("model") && ![...field.options].some(option => option.value === value)) field.add(new Option(value));   // an expert that may come yet
    field.value = value;
    if (field.selectedIndex === -1) field.selectedIndex = 0;
  }
}

/** Only the field that changed, since another tab may have changed others. */
function keep({ target: field }) {
  check();
  const change = { version, [field.name]: valueOf(field) };
  if (fields().includes(field)) ownFolder.then(() => writeOwn("settings", { ...readSettings(), ...change }));
  if (field !== $("model")) offerUndo(null);
  tell();
}

const tell = () => document.dispatchEvent(new Event("settings"));

function check() {
  const stops = stopsOf();
  $("stop-strings").setCustomValidity(stops.length > most.stops || stops.some(stop => stop.length > most.stopCharacters) ? "At most four stop strings of 256 characters." : "");
  const fault = toolsOf().fault ?? "";
  $("tools").setCustomValidity(fault);
  $("tools").ariaInvalid = String(fault !== "");
  if ($("tools-fault").textContent !== fault) $("tools-fault").textContent = fault;   // else a reader would tell it with every key
}

function toolsOf() {
  try {
    return { tools: readTools($("tools").value) };
  } catch (error) {
    return { tools: [], fault: error.message };
  }
}

const stopsOf = () => $("stop-strings").value.split("\n").filter(line => line !== "").map(line => line.replace(/\\[nt\\]/g, found => escapes[found]));

/** The body of a request as the settings have it; what is not valid counts as not given. */
export function requestOf() {
  const valid = id => $(id).value !== "" && $(id).validity.valid;
  const number = id => valid(id) ? Number($(id).value) : undefined;
  const text = id => $(id).value || undefined;
  const stops = $("stop-strings").validity.valid ? stopsOf() : [];
  const { tools } = toolsOf();
  return {
    model: $("model").value, system: $("system").value.trim() || undefined,
    temperature: number("temperature"), top_p: number("top_p"), top_k: number("top_k"), min_p: number("min_p"), repetition_penalty: number("repetition_penalty"),
    max_completion_tokens: number("max_tokens"), seed: number("seed"), stop: stops.length ? stops : undefined,
    tools: tools.length ? tools : undefined, enable_thinking: thinkingOf($("model").value),
    stream: true, stream_options: { include_usage: true }, return_progress: true, logprobs: true, top_logprobs: 8,
    mesh: {
      trace: true, labels: true, k: number("k"), gate: text("gate"), mix: text("mix"), speculation: number("speculation"),
      consensus: number("samples"), race: $("race").checked ? racers : undefined,
    },
  };
}
