// The users whom a grant names. The ledger has only ids, and that of a company's sign-in has no name in it.

import { get } from "./api.js";

const names = new Map();
let asked;

/** The digits tell apart two users who had the same name. */
function inWords(id) {
  if (id === "*") return "every user";
  if (id === "anybody:") return "local";
  const at = id.lastIndexOf(":");
  return `${names.get(id) ?? id.slice(0, at)} (${id.slice(at + 1, at + 9)})`.replace(/\p{Cf}/gu, "?");
}

export const grantees = users => (users ?? []).map(id => inWords(String(id))).join(", ");

/** Asks once for each sign-in. Only admins get the names, and the others see the ids. */
export async function learnGrantees(operation, onLearned) {
  const unknown = (operation?.users ?? []).filter(id => String(id).startsWith("sign-in ") && !names.has(id));
  if (unknown.length === 0) return;
  asked ??= get("/mesh/users").then(({ data }) => data, () => []).finally(() => asked = null);
  const users = await asked;
  for (const id of unknown) names.set(id, users.find(user => user.id === id)?.name);
  onLearned();
}
