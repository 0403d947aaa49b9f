// A key's limits: the fields that set them, and their words.

import { allModels } from "../experts/experts.js";
import { keep } from "../governance/render.js";
import { date } from "../governance/time.js";
import { hint } from "../learning/parts.js";
import { element } from "../page/dom.js";
import { count } from "../page/format.js";

const maxTokens = 1e12;   // KeyLimits.MaxTokensPerDay
let forms = 0;

/**
 * The fields, filled from a listed key. `list` draws the mesh's models again.
 * `send` gives the limits to `request` as the router takes them. If that fails over one field, the field gets the focus.
 */
export function limitFields({ models, tokens_per_day: budget, expires } = {}) {
  const help = `limits-help-${++forms}`;
  const field = (value, properties) =>
    element("input", { value: value ?? "", maxLength: 64, autocomplete: "off", spellcheck: false, "aria-describedby": help, ...properties });
  // A number field would drop what it cannot read, and so lift the limit.
  const tokens = field(budget?.toLocaleString("en"), { placeholder: "unlimited", inputMode: "numeric" });
  const expiry = field(expires?.replace("T23:59:59Z", ""), { placeholder: "never" });
  const choices = element("div", { className: "choices" });
  const node = element("div", { className: "limits" },
    element("fieldset", {}, element("legend", { textContent: "Models (choose none to allow all)" }), choices),
    element("div", { className: "row" }, element("label", {}, "Tokens per day", tokens), element("label", {}, "Expires", expiry)),
    Object.assign(hint("Tokens count prompts and answers from 00:00 UTC. An expiry is like 12h, 30d or 2030-12-31. "
      + "Only a user's key can have a limit on models or tokens."), { id: help }));
  const chosen = () => [...choices.querySelectorAll(":checked")].map(box => box.value);
  list();
  return { node, list, send };

  // A chosen model that is gone stays. Without it, the key might be left with none, which allows all.
  function list() {
    const listed = new Set(allModels().map(({ id }) => id));
    const names = allModels().filter(({ same_as }) => !listed.has(same_as)).map(({ id }) => id);
    keep(choices, [...new Set([...names, ...models ?? [], ...chosen()])], name => name,
      name => element("label", {}, element("input", { type: "checkbox", value: name, checked: models?.includes(name) ?? false }), name), () => {});
  }

  async function send(request) {
    tokens.ariaInvalid = expiry.ariaInvalid = null;
    try {
      return await request({
        models: chosen().length > 0 ? chosen() : undefined,
        tokens_per_day: tokensOf(tokens.value.trim()),
        expires: expiry.value.trim().replace(/^never$/i, "") || undefined,
      });
    } catch (error) {
      const wrong = { tokens_per_day: tokens, expires: expiry }[error.param];
      if (wrong) Object.assign(wrong, { ariaInvalid: "true" }).focus();
      throw error;
    }
  }
}

/** Digits may be grouped in threes, as in 200,000 or 200.000. */
function tokensOf(text) {
  if (/^(unlimited)?$/i.test(text)) return undefined;
  const tokens = /^(\d+|[1-9]\d{0,2}([,.'_\s]\d{3})+)$/.test(text) ? Number(text.replace(/\D/g, "")) : 0;
  if (tokens >= 1 && tokens <= maxTokens) return tokens;
  const message = `'${text}' is not a valid number of tokens per day. Use a whole number from 1 to ${maxTokens.toLocaleString("en")}.`;
  throw Object.assign(new Error(message), { param: "tokens_per_day" });
}

/** @param used today's tokens; undefined if they are not known */
export function limitLines({ models, tokens_per_day: budget, expires, expired }, used) {
  const warning = textContent => element("strong", { className: "bad", textContent });
  const until = expires && date(Date.parse(expires) / 1000);
  const today = used === undefined ? budget && `${count(budget, "token")} per day`
    : budget ? `${used.toLocaleString("en")} of ${count(budget, "token")} today` : `${count(used, "token")} today`;
  const line = (...parts) => hint(...parts.filter(Boolean).flatMap(part => [" · ", part]).slice(1));
  return [
    line(models ? `only ${models.join(", ")}` : "all models", expired ? warning(`expired ${until}`) : until && `expires ${until}`),
    line(today, budget && used >= budget && warning("budget spent")),
  ];
}
