// Who uses this page. It serves one user: when another one signs in, it loads anew, so nothing of the first stays on it.

import { get } from "./client.js";
import { forget, read, write } from "./store.js";

const name = "user", timeout = 3000;   // ms
let shown = null, onKnown;

/** { id, ids, name, role, credential }, as /mesh/me has it. Pending while nobody is signed in. Without the router, it is the last one here. */
export const user = new Promise(done => onKnown = done);

/** Asks the router again, after a credential has changed. */
export async function askUser() {
  const late = setTimeout(takeLast, timeout);
  try {
    take(await get("/mesh/me"));
  } catch (error) {
    if (error.status === 401) take(null);
    else takeLast();
  }
  clearTimeout(late);
}

function takeLast() {
  const last = read(name);
  if (!shown && typeof last?.id === "string") onKnown(shown = last);
}

function take(found) {
  if (found) write(name, found);
  else forget(name);
  if (shown && shown.id !== found?.id) location.reload();
  else if (found) onKnown(shown = found);
}
