// Removes a model. One that works is removed only by the owner, after a question.

import { command } from "../governance/commands.js";
import { apply } from "../governance/owner.js";
import { refresh, state } from "../governance/state.js";
import { confirmed } from "../owner/confirm.js";
import { isOwner } from "../owner/session.js";
import { call } from "../page/client.js";
import { announce } from "../page/dom.js";

const hasWorked = ({ state, model }) => state !== "refused" && (Boolean(model) || state === "offline");

export const isRemovable = expert => !expert.machine && !expert.replica_of && (isOwner() || !hasWorked(expert));

/** Returns what `change` takes. */
export async function removeModel(expert) {
  const { id } = expert, name = expert.name ?? id, reason = `Remove ${id}`;
  if (isOwner()) await refresh();
  const isVoted = isOwner() && state.configuration?.routing?.experts?.admitted?.some(spec => spec.id === id);
  const deletesFiles = !isVoted && expert.source?.startsWith("hf:");
  const warning = `The mesh stops using it. ${deletesFiles ? "If the mesh downloaded it, the download is deleted." : "Its files stay."}`;
  if (hasWorked(expert) && !await confirmed(`Remove ${name}?`, warning, "Remove")) return "";
  if (isVoted) return `${await apply({ kind: "remove_expert", expert: id }, reason)} The Governance page shows how the removal goes.`;
  try {
    if (deletesFiles) await call("/api/delete", { method: "DELETE", body: JSON.stringify({ model: id }) });
    else await call(`/mesh/experts/${encodeURIComponent(id)}`, { method: "DELETE" });
  } catch (error) {
    if (error.code !== "proposal_required") throw error;
    return {
      text: "In this mesh, removing a model takes a vote.", kind: "remove_expert", values: { expert: id }, reason,
      command: command("propose", "remove-expert", id, "--reason", reason),
    };
  }
  announce(`Removed ${name}.`);   // others see its row go
  return "";
}
