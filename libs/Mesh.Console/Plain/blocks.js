// Stands where a build without npm has no Markdown.

export { reader } from "./plain.js";

export const notice = "Markdown and formulas are shown as written: this router was built without npm.";
