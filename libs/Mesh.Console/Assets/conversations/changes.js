// Tells this page and the user's other tabs what has happened to their conversations.

import { subPath } from "../page/address.js";
import { ownName } from "../page/spaces.js";

const changed = [], written = [], noticed = [], deleted = [];
const otherTabs = ownName("chats").then(name => Object.assign(new BroadcastChannel(`mesh${subPath}.${name}`), {
  onmessage: ({ data: id }) => changed.forEach(listener => listener({ id, isElsewhere: true })),
}));

/** The listener gets { id, isElsewhere }. Without an id, any conversation may have changed. */
export const onChange = listener => changed.push(listener);

/** @param isElsewhere it came from another device */
export function tellChange(id, isStored = true, isElsewhere = undefined) {
  if (isStored) otherTabs.then(channel => channel.postMessage(id));
  changed.forEach(listener => listener({ id, isElsewhere }));
}

/** After each write of this page, also a quiet one. */
export const onWritten = listener => written.push(listener);

export const tellWritten = () => written.forEach(listener => listener());

/** The listener gets messages that were deleted here, and that the mesh may not have. */
export const onDeleted = listener => deleted.push(listener);

export const tellDeleted = messages => deleted.forEach(listener => listener(messages));

/** The listener gets a text that the user must see. */
export const onNotice = listener => noticed.push(listener);

export const tellNotice = text => noticed.forEach(listener => listener(text));
