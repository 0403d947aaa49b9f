// Text that a user must judge. What would be invisible or change the direction of writing is written as in JSON: \u202e.

const unseen = /(?![ \n])[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}\u2800]/gu;

const escape = found => found.split("").map(unit => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`).join("");

export const visible = text => text.replace(unseen, escape);

/** For a result, which keeps its tabs and emoji. */
export const inOrder = text => text.replace(/\p{Bidi_Control}/gu, escape);
