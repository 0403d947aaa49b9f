// The router's pools, so that people can choose one and read which one a proposal means.

import { get } from "../page/client.js";

let pools = [];

export async function readPools() {
  ({ pools = [] } = await get("/mesh/status").catch(() => ({ pools })));
}

/** All but the default one, which a proposal does not name. */
export const otherPools = () => pools.filter(pool => !pool.default);

/** Its short hash, and its first experts where the router has it. */
export function poolInWords(family) {
  const experts = pools.find(pool => pool.family === family)?.experts ?? [];
  const names = experts.slice(0, 3).join(", ") + (experts.length > 3 ? ` and ${experts.length - 3} more` : "");
  return String(family).slice(0, 12) + (names && ` (${names})`);
}
