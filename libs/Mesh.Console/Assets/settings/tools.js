// The functions that a model may call, as people typed them.

/** OpenAI's list of tools. What is wrong with the text is thrown, in words for who typed it. */
export function readTools(text) {
  if (text.trim() === "") return [];
  const tools = parse(text);
  if (!Array.isArray(tools)) throw new Error("Tools must be a JSON array, from [ to ].");
  const wrong = tools.findIndex(tool => tool?.type !== "function" || typeof tool.function?.name !== "string");
  if (wrong >= 0) throw new Error(`Tool ${wrong + 1} is not of the form {"type": "function", "function": {"name": "..."}}.`);
  return tools;
}

function parse(text) {
  try {
    return JSON.parse(text);
  } catch (fault) {
    throw new Error(`Invalid JSON. ${fault.message}`);   // the browser names the place, each in its own way
  }
}
