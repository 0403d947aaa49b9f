// Operations in words.

import { count } from "../page/format.js";
import { grantees } from "./grants.js";
import { poolInWords } from "./pools.js";
import { settings } from "./settings.js";
import { state } from "./state.js";

const labels = new Map(settings.map(({ id, label }) => [id, label]));
const utc = seconds => new Date(seconds * 1000).toJSON()?.replace(".000", "") ?? String(seconds);
const during = ({ from, until }) => `from ${utc(from)} to ${utc(until)}`;
const memories = hashes => hashes?.length === 1 ? "a memory" : `${hashes?.length} memories`;
const caller = key => key ? `the API key ${key}` : "every other caller";
const checkSet = hash => [state.checks?.sets.find(set => set.hash === hash)?.name, `(${String(hash).slice(0, 12)})`].filter(Boolean).join(" ");

const lasting = seconds => seconds < 0 ? "until memory is short" : seconds > 0 && seconds % 60 === 0 ? `${seconds / 60} min` : `${seconds} s`;

function tuning({ expert, keep_alive_seconds: seconds, context_length: context, cache_type: cache, machines }) {
  const set = [Number.isFinite(seconds) && `keep-alive ${lasting(seconds)}`, context && `context ${context}`, cache && `cache type ${cache}`];
  const how = [machines && `on ${machines.join(" and ")}`, set.some(Boolean) && `with ${set.filter(Boolean).join(", ")}`].filter(Boolean);
  return how.length ? `Run ${expert} ${how.join(" ")}` : `Remove the voted settings of ${expert}`;
}

const sayings = {
  suggest_text: () => "A suggestion",
  evaluate_routing: () => "Evaluate settings in a sandbox",
  set_ensemble: ({ ensemble }) => `Set ${Object.entries(ensemble ?? {}).map(([id, value]) => `${labels.get(id) ?? id} to ${value}`).join(", ")}`,
  set_gate: ({ hash }) => hash ? `Use the gate file ${String(hash).slice(0, 12)}` : "Go back to the routers' own gate",
  quarantine_expert: ({ expert }) => `Quarantine ${expert}`,
  release_expert: ({ expert }) => `Release ${expert}`,
  admit_expert: ({ spec }) => `Admit ${spec?.id ?? spec?.name}${spec?.replicas > 1 ? ` with ${spec.replicas} replicas` : ""}`,
  set_voters: ({ experts, ensemble }) => experts?.length ? `Let only ${experts.join(", ")} answer for ${ensemble ?? "mesh"}`
    : ensemble ? `Let all experts of ${ensemble} answer again` : "Let the mesh choose its voters",
  tune_models: ({ models }) => models?.map(tuning).join(". "),
  end_trial: ({ proposal }) => `Undo the trial ${String(proposal).slice(0, 12)}`,
  rollback: ({ proposal, original, restores }) => `${restores ? "Restore" : "Undo"} “${inWords(original)}” (${`${proposal}`.slice(0, 8)})`,
  set_replicas: ({ expert, replicas }) => `Set the replicas of ${expert} to ${replicas}`,
  set_examples: ({ expert, examples }) => examples?.length ? `Give ${expert} ${examples.length} example questions` : `Clear the examples of ${expert}`,
  remove_expert: ({ expert }) => `Remove ${expert}`,
  create_model: ({ model }) => `Create the model ${model?.name} from ${model?.expert}`,
  remove_model: ({ name }) => `Remove the created model ${name}`,
  set_phase: ({ phase }) => `Go to phase ${phase}`,
  set_learning: ({ method }) => method === "off" ? "Stop learning from feedback" : `Learn from feedback by ${method ? `the method ${method}` : "the routers' own method"}`,
  ignore_feedback: period => `Ignore the feedback ${during(period)}`,
  count_feedback: period => `Count the feedback ${during(period)} again`,
  start_round: () => "Start a training round",
  set_pool: ({ hash, round }) => hash ? `${round ? "Use the new shared model" : "Go back to the shared model"} ${String(hash).slice(0, 12)}` : "Use no shared model",
  expel_from_pool: ({ member }) => `Expel ${member} from the shared model`,
  readmit_to_pool: ({ member }) => `Readmit ${member} to the shared model`,
  add_member: ({ member }) => `Add the member ${member?.name} as ${member?.roles?.join(", ") || "a member without roles"}`,
  revoke_member: ({ name }) => `Revoke the member ${name}`,
  set_roles: ({ name, roles }) => `Give ${name} the roles ${roles?.join(", ") || "none"}`,
  rotate_key: ({ name }) => `Give ${name} a new key`,
  admit_node: ({ node }) => `Admit the node ${node?.name}`,
  remove_node: ({ name }) => `Remove the node ${name}`,
  admit_fleet: ({ fleet }) => `Admit the ${fleet?.role} fleet ${fleet?.name}`,
  revoke_fleet: ({ name }) => `Revoke the fleet ${name}`,
  add_fleet_key: ({ name }) => `Give the fleet ${name} a second key`,
  remove_fleet_key: ({ name }) => `Remove a key of the fleet ${name}`,
  set_fleet_format: ({ name, format }) => `Raise the fleet ${name} to format ${format}`,
  set_alone: ({ allowed }) => allowed ? "Let own machines answer alone" : "Forbid machines to answer alone",
  set_policy: () => "Change the approval policy",
  revoke_api_key: ({ key }) => `Revoke the API key ${key}`,
  restore_api_key: ({ key }) => `Restore the API key ${key}`,
  set_rate_limit: ({ key, per_minute: limit }) => limit ? `Limit ${caller(key)} to ${count(limit, "request")} per minute` : `Remove the rate limit of ${caller(key)}`,
  promote_value: ({ hash, purpose }) => `Promote the text ${String(hash).slice(0, 12)} for ${purpose}`,
  share_memories: ({ hashes }) => `Share ${memories(hashes)} with everybody`,
  unshare_memories: ({ hashes }) => `Stop sharing ${memories(hashes)}`,
  grant_tools: ({ server, users }) => `Let ${grantees(users)} use the MCP server ${server}`,
  revoke_tools: ({ server, users }) => `Take the MCP server ${server} from ${grantees(users)}`,
  add_checks: ({ name, questions }) => `Add ${count(Number(questions), "check")} as the set ${name}`,
  remove_checks: ({ hash }) => `Remove the set of checks ${checkSet(hash)}`,
  lift_domain: ({ domain }) => `Lift the read-only domain ${domain}`,
};

export const inWords = operation =>
  (sayings[operation?.kind]?.(operation) ?? String(operation?.kind ?? "Unknown")) + (operation?.pool ? ` in the pool ${poolInWords(operation.pool)}` : "");

export const voteInWords = ({ voter, choice, reason }) =>
  `${voter} ${choice === "approve" ? "approved" : "rejected"}${reason ? `: ${reason}` : ""}`;

/** A text or an evaluation ends with its approval, and a training round with its report. */
export const isLive = ({ status, operation: { kind }, outcome }) => ["open", "deploying"].includes(status)
  || status === "approved" && !["suggest_text", "evaluate_routing"].includes(kind) && !(kind === "start_round" && outcome);
