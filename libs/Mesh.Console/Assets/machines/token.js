// The token that `mesh join` takes, as libs/Mesh.Governance.Http/Joining/JoinToken.cs reads it: where the mesh is, how it is known, and the key that lets one machine in.

import { fromHex, join, sha256, toBase64, utf8 } from "../governance/bytes.js";

const version = 1, mostGateways = 16, checkBytes = 4;

export async function tokenOf({ mesh, machine, authority, invitation, seed, gateways }) {
  const named = gateways.slice(0, mostGateways);
  const body = join([version], text(mesh), text(machine), fromHex(authority), fromHex(invitation), seed, [named.length], ...named.map(text));
  const whole = join(body, (await sha256(body)).slice(0, checkBytes));
  return `mesh-join-${toBase64(whole).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "")}`;
}

function text(value) {
  const bytes = utf8(value);
  return join(size(bytes.length), bytes);
}

/** Seven bits a byte, the lowest first; the eighth says that more follow. */
const size = length => length < 128 ? [length] : [length & 127 | 128, ...size(length >> 7)];
