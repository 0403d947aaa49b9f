// The collections that this user may search, which the API calls vector stores. The document gets the event "collections" after each look.

import { call } from "../page/client.js";
import { count } from "../page/format.js";
import { isGuest } from "../page/pages.js";
import { user } from "../page/user.js";

const timeout = 60_000;   // ms
const gone = "The collection was deleted, or is not shared with you.";
let known = [], begun = 0;

export const allCollections = () => known;

export const pathOf = id => `/v1/vector_stores/${encodeURIComponent(id)}`;

export const nameOf = ({ name }) => name || "Untitled";

/** The router's own words for a missing collection are for programmers. */
export const reworded = error => error.code === "vector_store_not_found" ? Object.assign(error, { message: gone }) : error;

export async function ask(path, method, body) {
  const options = { method, body: body && JSON.stringify(body), signal: AbortSignal.timeout(timeout) };
  return (await call(path, options).catch(error => { throw reworded(error); })).json();
}

/** Returns them too, sorted by name. */
export async function refreshCollections() {
  await user;
  const mine = ++begun, found = [];
  for (let hasMore = !isGuest(); hasMore;) {
    const page = await ask(`/v1/vector_stores?${new URLSearchParams({ limit: 100, ...found.length > 0 && { after: found.at(-1).id } })}`);
    found.push(...page.data);
    hasMore = page.has_more;
  }
  found.sort((a, b) => nameOf(a).localeCompare(nameOf(b)));
  if (mine === begun) known = found;
  document.dispatchEvent(new Event("collections"));
  return found;
}

export function factsOf({ file_counts: { completed, in_progress: waiting, failed }, mesh: { own, owner, everybody, users } }) {
  const readers = !own ? `shared by ${owner}` : everybody ? "shared with everybody"
    : users.length > 0 ? `shared with ${count(users.length, "user")}` : "private";
  return [
    `${count(completed, "file")} indexed`, waiting > 0 && `${waiting.toLocaleString("en")} in progress`,
    failed > 0 && `${failed.toLocaleString("en")} failed`, readers,
  ].filter(Boolean).join(" · ");
}
