// Each user has databases and a folder of localStorage, so the next person at this browser is shown nothing of theirs.

import { user } from "./user.js";

export const folderOf = id => `of/${encodeURIComponent(id)}/`;

export const ownFolder = user.then(({ id }) => folderOf(id));

/** A promise of the name of one of the user's databases. */
export const ownName = name => ownFolder.then(folder => folder + name);
