// The tools of a chat, { servers: [{ name, tools }], search, collections: [{ id, name }] }.
// Each answer has those that it was asked with, and so they are synced. Until the next answer, a change stays in this browser, as a draft does.

import { isChoice } from "../conversations/record.js";
import { folderOf } from "../page/spaces.js";
import { read, write } from "../page/store.js";
import { currentUser } from "../page/user.js";

const maxUnsent = 50, maxAlways = 1000;
const unsent = new Map();   // the chat's id -> { id, after, choice }; also where storage is turned off

const readOwn = name => currentUser() ? [read(folderOf(currentUser().id) + name)].flat().filter(Boolean) : [];
const writeOwn = (name, list) => currentUser() && write(folderOf(currentUser().id) + name, list);
const lastOf = conversation => conversation.all.findLast(({ picked }) => picked);

/** Undefined if nothing was ever picked. */
export function choiceOf(conversation) {
  const last = lastOf(conversation), change = unsent.get(conversation.id) ?? readOwn("picked").find(({ id }) => id === conversation.id);
  return change?.after === last?.key && isChoice(change?.choice) ? change.choice : last?.picked;
}

export function choose(conversation, choice) {
  const change = { id: conversation.id, after: lastOf(conversation)?.key, choice };
  unsent.set(change.id, change);
  writeOwn("picked", [...readOwn("picked").filter(({ id }) => id !== change.id), change].slice(-maxUnsent));
}

export const toolsOf = (choice, server) => choice?.servers.find(({ name }) => name === server)?.tools ?? [];

/** Sorted, so that the same choice makes the same prompt. */
export function withTools(choice, server, tools) {
  const servers = [...choice?.servers.filter(({ name }) => name !== server) ?? [], { name: server, tools: [...new Set(tools)].sort() }];
  return { search: false, ...choice, servers: servers.filter(({ tools }) => tools.length > 0).sort((a, b) => a.name < b.name ? -1 : 1) };
}

export const withCollections = (choice, collections) => ({ servers: [], search: false, ...choice, collections });

let offered = [];

/** @param servers as GET /mesh/tools lists them */
export const setOffered = servers => { offered = servers; };

const offeredAs = server => offered.find(({ name }) => name === server);

/** The tools of a server that this user always allows in this browser. No chat holds them, and no later server of the name gets them. */
export function alwaysOf(server) {
  const now = offeredAs(server);
  return readOwn("always").filter(entry => entry.server === server && (entry.id ? entry.id === now?.id : now?.legacy)).map(({ tool }) => tool);
}

export function setAlways(server, tool, isAllowed) {
  const others = readOwn("always").filter(entry => entry.server !== server || entry.tool !== tool);
  writeOwn("always", [...others, ...isAllowed ? [{ server, id: offeredAs(server)?.id, tool }] : []].slice(-maxAlways));
}

/** Adds a choice to a request. The router must also know the tools of the waiting calls, which may no longer be picked. */
export function addTools(request, choice, waiting) {
  for (const { server, tool } of waiting.filter(({ server, tool }) => server && tool))
    choice = withTools(choice, server, [...toolsOf(choice, server), tool]);
  for (const { name, tools } of choice?.servers ?? []) {
    const always = alwaysOf(name).filter(tool => tools.includes(tool));
    const approval = always.length > 0 ? { never: { tool_names: always } } : undefined;
    const id = approval && offeredAs(name).id;   // the server may have been replaced since the page asked
    (request.tools ??= []).push({ type: "mcp", server_label: name, server_id: id, allowed_tools: tools, require_approval: approval });
  }
  const collections = choice?.collections?.map(({ id }) => id) ?? [];
  if (collections.length > 0) (request.tools ??= []).push({ type: "file_search", vector_store_ids: collections });
  if (choice?.search) request.web_search_options = {};
  if (waiting.length > 0) request.mesh.approvals = Object.fromEntries(waiting.map(({ id, isAllowed }) => [id, isAllowed === true]));
}
