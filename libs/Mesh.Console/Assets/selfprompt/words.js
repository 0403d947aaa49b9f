// The agent's names in words; a name that this page does not know is shown as it came.

export const kinds = {
  scheduler_optimization: "Token latency",
  config_tuning: "Gate and its settings",
  security_log_analysis: "Attacks in the logs",
  test_generation: "Regression cases",
  governance_proposal_draft: "Proposal drafts",
  waiting: "Waiting times",
};

const states = {
  begin: "started", observe: "observed", analyse: "analysed", propose: "chosen", review: "awaiting votes", measure: "measured", undo: "undo proposed",
  nothing_found: "nothing found", refused_in_validation: "refused in validation", not_taken: "not accepted", undone_by_canary: "undone by its canary", kept: "kept",
  promise_broken: "prediction not confirmed", accepted: "accepted", stopped: "stopped",
  waiting: "causes found", advice: "advice only", applied: "on trial", fetching: "downloading a model", fetched: "on trial",
};

export const kindOf = kind => kind === undefined ? "Everything" : kinds[kind] ?? kind;

export const stateOf = status => states[status] ?? status.replace(/^validate-/, "tried: ");

export const short = run => run.slice(0, 8);
