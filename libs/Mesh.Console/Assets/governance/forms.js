// What a person can propose here: the fields of the form, and the operation that their values make.

import { settings } from "./settings.js";

const apiKey = { id: "key", label: "API key name", maxLength: 64 };
const name = { label: "Expert", list: "known-experts", required: true, maxLength: 64 };
const replicas = { id: "replicas", label: "Replicas (1 to 64)", number: { min: 1, max: 64, step: 1 } };
const examples = { id: "examples", label: "Example questions (5 to 20, one per line, or none)", type: "lines", maxLength: 20_000 };
const poolMember = { id: "member", label: "Contributing member", required: true, maxLength: 63 };
const period = [{ id: "from", label: "From", type: "datetime-local", required: true }, { id: "until", label: "Until", type: "datetime-local", required: true }];
const seconds = ({ from, until }) => ({ from: Date.parse(from) / 1000, until: Date.parse(until) / 1000 });

/** The lines of a text that are not blank. */
export const linesOf = (text = "") => text.split("\n").map(line => line.trim()).filter(Boolean);

/**
 * What the form offers: fields, and the operation that their values make. One that `hasPool` may also name a pool.
 * One that `isChecked` is tried on the checks, as CheckRules.Covers says, and may accept a loss.
 */
export const forms = {
  set_ensemble: {
    label: "Change ensemble settings",
    isChecked: true,
    hasPool: true,
    fields: settings,
    make: values => ({ kind: "set_ensemble", ensemble: values }),
  },
  quarantine_expert: {
    label: "Quarantine an expert",
    fields: [{ id: "expert", ...name }, { id: "why", label: "Why", required: true, maxLength: 500 }],
    make: values => ({ kind: "quarantine_expert", ...values }),
  },
  release_expert: {
    label: "Release an expert",
    isChecked: true,
    fields: [{ id: "expert", ...name }],
    make: values => ({ kind: "release_expert", ...values }),
  },
  admit_expert: {
    label: "Admit an expert",
    isChecked: true,
    fields: [{ id: "id", label: "Name", required: true, maxLength: 64 },
      { id: "model", label: "GGUF file", required: true, maxLength: 1024, placeholder: "hf:OWNER/REPO/FILE.gguf or server:URL" }, replicas, examples],
    make: ({ id, model, replicas, examples }) => ({
      kind: "admit_expert",
      spec: { id, model_path: model, adapters: [], gpu_layers: 10000, ...(replicas > 1 ? { replicas } : {}), ...(examples && { examples: linesOf(examples) }) },
    }),
  },
  set_examples: {
    label: "Change an expert's examples",
    fields: [{ id: "expert", ...name }, examples],
    make: ({ expert, examples }) => ({ kind: "set_examples", expert, examples: linesOf(examples) }),
  },
  set_voters: {
    label: "Choose the voters of an ensemble",
    isChecked: true,
    fields: [{ id: "experts", label: "Experts' ids (one per line; none lets the mesh choose)", type: "lines", maxLength: 1100 },
      { id: "ensemble", label: "Ensemble", maxLength: 256, placeholder: "mesh" }],
    make: ({ experts, ensemble = "mesh" }) => ({ kind: "set_voters", experts: linesOf(experts), ...(ensemble !== "mesh" && { ensemble }) }),
  },
  tune_models: {
    label: "Change how a model runs",
    isChecked: true,
    fields: [{ id: "expert", ...name },
      { id: "keep_alive_seconds", label: "Keep-alive in seconds (-1: no limit)", number: { min: -1, max: 31_622_400, step: 1 } },
      { id: "context_length", label: "Context in tokens", number: { min: 16, max: 16_777_216, step: 1 } },
      { id: "cache_type", label: "Cache type", options: ["f16", "q8_0"] },
      { id: "machines", label: "Workers or own machines (one per line)", type: "lines", maxLength: 1100 }],
    make: ({ machines, ...rest }) => ({ kind: "tune_models", models: [{ ...rest, ...(machines && { machines: linesOf(machines) }) }] }),
  },
  untune_model: {
    label: "Remove a model's voted settings",
    isChecked: true,
    fields: [{ id: "expert", ...name }],
    make: ({ expert }) => ({ kind: "tune_models", models: [{ expert }] }),
  },
  set_replicas: {
    label: "Change the number of replicas",
    fields: [{ id: "expert", ...name }, { ...replicas, required: true }],
    make: values => ({ kind: "set_replicas", ...values }),
  },
  remove_expert: { label: "Remove an expert", fields: [{ id: "expert", ...name }], make: values => ({ kind: "remove_expert", ...values }) },
  create_model: {
    label: "Create a model",
    isOffered: true,   // only the Models page can fill it in
    fields: [{ id: "model", label: "", type: "hidden" }],
    make: ({ model }) => ({ kind: "create_model", model: JSON.parse(model) }),
  },
  remove_model: {
    label: "Remove a created model",
    fields: [{ id: "name", label: "Model", required: true }],
    make: values => ({ kind: "remove_model", ...values }),
  },
  set_phase: {
    label: "Change the phase",
    isChecked: true,
    hasPool: true,
    fields: [{ id: "phase", label: "Phase (0 to 3)", number: { min: 0, max: 3, step: 1 }, required: true }],
    make: values => ({ kind: "set_phase", ...values }),
  },
  set_learning: {
    label: "Choose the learning method",
    hasPool: true,
    fields: [{ id: "method", label: "Method", options: ["off", "regression", "memories", "swarm", "swarm_memories", "own"], required: true }],
    make: ({ method }) => ({ kind: "set_learning", ...(method === "own" ? {} : { method }) }),
  },
  ignore_feedback: { label: "Ignore the feedback of a period", hasPool: true, fields: period, make: values => ({ kind: "ignore_feedback", ...seconds(values) }) },
  count_feedback: { label: "Count ignored feedback again", hasPool: true, fields: period, make: values => ({ kind: "count_feedback", ...seconds(values) }) },
  start_round: { label: "Start a training round", fields: [], make: () => ({ kind: "start_round" }) },
  expel_from_pool: {
    label: "Expel a member from the shared model",
    fields: [poolMember, { id: "why", label: "Why", required: true, maxLength: 2000 }],
    make: values => ({ kind: "expel_from_pool", ...values }),
  },
  readmit_to_pool: { label: "Readmit a member to the shared model", fields: [poolMember], make: values => ({ kind: "readmit_to_pool", ...values }) },
  add_member: {
    label: "Add a member",
    fields: [{ id: "key", label: "Verifier key", required: true, maxLength: 300 },
      { id: "roles", label: "Roles, separated by commas", maxLength: 100, placeholder: "approver, oncall" }],
    make: ({ key, roles = "" }) => ({ kind: "add_member", member: { name: key.split("+")[0], key, roles: roles.split(/[\s,]+/).filter(Boolean) } }),
  },
  revoke_api_key: {
    label: "Revoke an API key",
    fields: [{ ...apiKey, required: true }, { id: "why", label: "Why", required: true, maxLength: 2000 }],
    make: values => ({ kind: "revoke_api_key", ...values }),
  },
  restore_api_key: { label: "Restore an API key", fields: [{ ...apiKey, required: true }], make: values => ({ kind: "restore_api_key", ...values }) },
  set_rate_limit: {
    label: "Set a rate limit",
    fields: [{ id: "per_minute", label: "Requests per minute; 0 removes the limit", number: { min: 0, max: 100_000, step: 1 }, required: true },
      { ...apiKey, placeholder: "every other caller" }],
    make: values => ({ kind: "set_rate_limit", ...values }),
  },
  lift_domain: {
    label: "Lift a read-only domain",
    fields: [{ id: "domain", label: "Domain", options: ["routing", "experts", "phase", "members", "policy", "security"], required: true }],
    make: values => ({ kind: "lift_domain", ...values }),
  },
};
