// Talks to the router: plain fetch, server-sent events read as they come.

import { onResponse, ownerHeaders } from "../owner/session.js";
import { urlOf } from "./address.js";
import { acceptedKey, onRefused } from "./user.js";
import { plain } from "./words.js";

export class ApiError extends Error {
  constructor(status, body) {
    // OpenAI's error, Ollama's, or governance's problem.
    const message = body?.error?.message ?? (typeof body?.error === "string" ? body.error : null) ?? body?.detail ?? body?.title;
    super(plain(String(message ?? `The router answered with status ${status}.`)));
    this.status = status;
    this.code = body?.error?.code ?? body?.code;
    this.param = body?.error?.param;
  }
}

export async function call(path, { type = "application/json", ...options } = {}) {
  const key = await acceptedKey(options.signal);
  const headers = { ...(options.body ? { "Content-Type": type } : {}), ...(key ? { Authorization: `Bearer ${key}` } : {}) };
  const response = await fetch(urlOf(path), { ...options, headers: { ...headers, ...await ownerHeaders() } }).catch(error => {
    throw error.name === "AbortError" ? error : new Error("The router cannot be reached.");
  });
  document.dispatchEvent(new CustomEvent("response", { detail: response.headers }));
  onResponse(response);
  if (response.ok) return response;
  const error = new ApiError(response.status, await response.json().catch(() => null));
  error.retryAfter = Number(response.headers.get("Retry-After"));
  if (error.status !== 401 && error.code !== "not_admitted") throw error;
  onRefused(key);
  // A reader goes on once its user has signed in again. An act is not repeated unasked.
  if (!options.method && await acceptedKey(options.signal) !== key) return call(path, { type, ...options });
  throw error;
}

export const get = async path => (await call(path)).json();

export const post = (path, body, signal) => call(path, { method: "POST", body: body && JSON.stringify(body), signal });

const interruption = () => Object.assign(new Error("The stream was interrupted."), { isInterruption: true });

/** The events of a streamed completion, parsed; ends at [DONE], throws on an error event. @param onBytes also hears of keep-alives */
export async function* stream(response, onBytes) {
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (;;) {
    const { value, done } = await reader.read().catch(error => {
      throw error.name === "AbortError" ? error : interruption();
    });
    if (done)
      throw interruption();
    onBytes?.();
    rest += value;
    const events = rest.split("\n\n");
    rest = events.pop();
    for (const event of events.filter(event => event.startsWith("data: "))) {
      const data = event.slice("data: ".length);
      if (data === "[DONE]")
        return;
      const chunk = JSON.parse(data);
      if (chunk.error)
        throw new ApiError(200, chunk);
      yield chunk;
    }
  }
}
