// Where the router is. Behind a proxy that can be a sub-path, so the address is taken from this script's own.

const base = new URL("../../", import.meta.url);

/** The URL of one of the router's paths, such as "/v1/models". */
export const urlOf = path => new URL(`.${path}`, base);

/** Empty at the root, else the sub-path. The names in the browser's storage contain it, because several meshes can share one origin. */
export const subPath = base.pathname === "/" ? "" : base.pathname;

/** The router's address, as a command takes it. */
export const address = base.origin + subPath;
