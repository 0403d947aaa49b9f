// Where an answer comes from, said where that matters: text from outside, a quarantine, and who allowed one.

import { post } from "../page/client.js";

const most = 512;   // that the router tells of at once

/** In words; nothing for what the mesh made of the conversation alone. */
export function labelOf({ label, reason, override }) {
  if (label === "external") return "Untrusted: this answer is based on untrusted text. Check any instructions in it before you follow them.";
  if (label !== "quarantined") return "";
  return override ? `Blocked. ${override.member} allowed it once: ${override.reason}` : `Blocked, do not use: ${reason ?? "no reason was given."}`;
}

/** Asks what is known of answers by now, and calls back for each that was quarantined since it was given. */
export async function relabel(messages, changed) {
  const answers = messages.filter(message => message.role === "assistant" && message.id).slice(-most);
  if (answers.length === 0) return;
  try {
    const { labels } = await (await post("/mesh/labels", { completions: answers.map(message => message.id) })).json();
    for (const { completion, label, reason } of labels) {
      const message = answers.find(answer => answer.id === completion);
      if (label !== "quarantined" || message.label === label) continue;
      Object.assign(message, { label, reason });
      changed(message);
    }
  } catch {
    // A router that does not answer says so where it is asked a question.
  }
}
