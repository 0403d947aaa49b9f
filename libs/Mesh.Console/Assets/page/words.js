// The router's errors are written for programmers, as OpenAI's are. This takes their field paths and routes out.

/** "messages[0].content" is "message", and "mesh.top_k" is "top k". */
const nameOf = path => path.startsWith("messages") ? "message" : path.replace(/\[\d+\]/g, "").split(".").at(-1).replaceAll("_", " ");

const rules = [
  // The sentence after it says all that a person needs.
  [/^(?:Invalid image in|Unsupported value for) '[^' ]+'(?:: '[^' ]+')?\. (?=[A-Z])/, ""],
  [/^(?:Invalid|Unsupported)(?: \w+ for)? '([^' ]+)'([:.])/, (_, path, end) => `The ${nameOf(path)} cannot be used${end}`],
  [/^Missing required parameter: '([^' ]+)'/, (_, path) => `The ${nameOf(path)} is missing`],
  [/[.;] (?:See )?GET \/[^.]*\./g, "."],
  [/\bmax_(?:completion_)?tokens\b/g, "limit of tokens"],
];

export const plain = message => rules.reduce((text, [pattern, replacement]) => text.replace(pattern, replacement), message);
