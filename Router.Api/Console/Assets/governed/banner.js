// What people decided about this mesh, in a word before the status: halted, without the lease, too few experts for its phase.

import { $ } from "../page/dom.js";

/** `unloaded` experts load when they are asked, so they are not missing. */
export function showGoverned({ halted, lease, phase, fault }, unloaded) {
  const isDegraded = phase.degraded && phase.experts_online + unloaded < phase.needed;
  const words = [];
  if (halted) words.push("Halted");
  if (lease === "lost") words.push("No lease: read-only");
  if (isDegraded) words.push(`Phase ${phase.set} degraded: ${phase.experts_online + unloaded} of ${phase.needed} experts`);
  else if (phase.degraded) words.push(`Phase ${phase.set}: ${phase.experts_online} of ${phase.needed} experts loaded`);
  else if (phase.set !== null && phase.set !== undefined) words.push(`Phase ${phase.set}`);
  if (fault) words.push("Configuration refused");
  const text = words.join(" · ");
  const banner = $("governed");
  if (banner.textContent !== text) banner.textContent = text;
  banner.title = fault ?? "";
  banner.hidden = !text;
  banner.className = halted ? "halted" : lease === "lost" || isDegraded || fault ? "warned" : "";
}
