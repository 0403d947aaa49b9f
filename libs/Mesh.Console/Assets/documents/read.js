// The text of an attached file. The router extracts it, and keeps nothing.

import { sendFile } from "./send.js";

const maxName = 250;

/**
 * @returns {Promise<{ name: string, text: string, pages?: number, warning?: string }>} a form feed in the text ends a page
 * @throws {Error} with a message for the user, which names the file and the cause
 */
export async function readDocument(file) {
  const name = file.name.slice(-maxName).toWellFormed();
  try {
    const { text, pages, warning } = await sendFile("POST", `/mesh/documents/extract?${new URLSearchParams({ name })}`, file);
    return { name, text, ...pages > 0 && { pages }, ...warning && { warning } };
  } catch (cause) {
    throw new Error(`“${file.name}” cannot be read. ${cause.message}`, { cause });
  }
}
