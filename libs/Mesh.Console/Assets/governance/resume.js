// Two members, neither of whom halted, sign one note; it goes from one to the other by whatever way they talk.

import { isOwner } from "../owner/session.js";
import { $, element } from "../page/dom.js";
import { attempt } from "./act.js";
import { read, resumeText } from "./acts.js";
import { send } from "./api.js";
import { command, typed } from "./commands.js";
import { isSignedBy, parse, sign } from "./note.js";
import { resume } from "./owner.js";
import { fill } from "./render.js";
import { has, member, state } from "./state.js";
import { parseKey } from "./vkey.js";

const needed = 2;
const haltsOf = () => state.status?.halts ?? [];

export function startResume() {
  const button = element("button", { id: "resume-now", type: "button", className: "primary only-owner", textContent: "Resume the mesh" });
  button.addEventListener("click", () => attempt(button, $("resume-failure"), resume));
  $("resume-steps").before(button);
  document.addEventListener("governance", draw);
  $("resume-start").addEventListener("click", () => step($("resume-start"), start));
  $("resume-sign").addEventListener("click", () => step($("resume-sign"), join));
}

const step = (button, run) => attempt(button, $("resume-failure"), async () => $("resume-told").textContent = await run());

function draw() {
  const halts = haltsOf();
  const mayResume = isOwner() || has("approver", "oncall", "admin") && !halts.some(halt => halt.requester === member().name);
  if (halts.length === 0 && !$("resume").hidden) for (const id of ["halt-told", "resume-told", "resume-failure"]) $(id).textContent = "";
  $("resume").hidden = halts.length === 0;
  $("resume-steps").hidden = !mayResume || isOwner();
  fill($("resume-instead"), [mayResume, Boolean(member()), halts.map(halt => halt.id)], () => mayResume ? [] : [
    member() ? "Resuming requires two members with the approver, oncall or admin role who did not halt. " : "", "From a terminal: ", typed(command("resume", "--reason", "..."))]);
}

/** The first signature: a note for the other member. */
async function start() {
  const text = resumeText(state.status.mesh, haltsOf().map(halt => halt.id), $("resume-reason").value);
  $("resume-note").value = await sign(text, state.signer);
  $("resume-note").select();
  return "Signed. Give the note to the other member: it needs one more signature.";
}

/** The second: checked before it is signed, sent as soon as two are there. */
async function join() {
  const pasted = `${$("resume-note").value.trim().replace(/[^\S\n]+$/gm, "")}\n`;   // chats leave blanks at the ends of lines
  const note = parse(pasted);
  const { halts, reason } = read("resume", state.status.mesh, note.text);
  const active = haltsOf().map(halt => halt.id);
  if (!active.every(id => halts.includes(id))) throw new Error("This note does not cover every active halt. Start a new one.");
  const before = await signersOf(note);
  if (before.length === 0) throw new Error("No member of this mesh has signed this note.");
  const signed = before.includes(member().name) ? pasted : await sign(note.text, state.signer, note.signatures);
  const signers = [...new Set([...before, member().name])];
  $("resume-note").value = signed;
  if (signers.length < needed) return `Signed by ${signers.join(" and ")}: one more is needed.`;
  await send("/governance/resume", signed);
  $("resume-note").value = "";
  return `Resumed by ${signers.join(" and ")}${reason ? `: ${reason}` : ""}.`;
}

/** The members whose signatures under the note are right and who did not halt. */
async function signersOf(note) {
  const found = [];
  for (const each of state.configuration.members)
    if (!haltsOf().some(halt => halt.requester === each.name) && await isSignedBy(note, await parseKey(each.key))) found.push(each.name);
  return found;
}
