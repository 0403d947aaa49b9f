// The stages of a split model, in words.

import { bytes, percent } from "../page/format.js";

export const layersOf = ({ first_layer: first, last_layer: last }) => first === last ? `layer ${first}` : `layers ${first}–${last}`;

export const stageFacts = ({ memory_bytes: memory, device, compute_share: compute, link_share: link }) => [
  bytes(memory), device === "cpu" ? "CPU" : device ?? "loading", compute + link > 0 && `${percent(compute)} of a token's time, link ${percent(link)}`,
].filter(Boolean).join(", ");

export const paused = pause => pause && `Answers are waiting: ${pause}`;
