// What was typed into a turn's forms and not sent yet. It stays while the user looks at another chat or version, and across a reload.

import { readOwn, writeOwn } from "../page/spaces.js";

const kept = new Map();   // also where storage is full or turned off
const nameOf = ({ key }, form) => `typed.${key}.${form}`;

/** Undefined if there is nothing. */
export const typedIn = (message, form) => kept.get(nameOf(message, form)) ?? readOwn(nameOf(message, form), "sessionStorage");

/** Undefined forgets it. */
export function keepTyped(message, form, value) {
  if (value === undefined) kept.delete(nameOf(message, form)); else kept.set(nameOf(message, form), value);
  writeOwn(nameOf(message, form), value, "sessionStorage");
}
