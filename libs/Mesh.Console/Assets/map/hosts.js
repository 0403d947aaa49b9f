// Computers as people know them.

/** The host name of a replica, a stage or a machine, as the router lists them. Nothing for a replica that has no machine. */
export const hostOf = it => it.host_name ?? it.machine ?? it.worker ?? it.host;
