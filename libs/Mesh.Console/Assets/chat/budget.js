// What is left of the user's tokens for today. Every response of the router says so.

import { $, set } from "../page/dom.js";
import { count } from "../page/format.js";

let isReserved = false;

/** Whether a request of this user waits because their other answers have reserved the rest. */
export const waitsForBudget = () => isReserved;

export const startBudget = () => document.addEventListener("response", ({ detail: headers }) => {
  const [limit, left] = ["limit", "remaining"].map(name => Number(headers.get(`x-ratelimit-${name}-tokens`)));
  const reset = new Date(new Date().setUTCHours(24, 0, 0, 0)).toLocaleTimeString("en", { timeStyle: "short", hourCycle: "h23" });
  isReserved = headers.has("x-mesh-budget-waiting");
  set($("budget"), limit ? `${left.toLocaleString("en")} of ${count(limit, "token")} left until ${reset}` : "");
  $("budget").classList.toggle("low", left <= limit / 10);
});
