// The official clients use the mesh's own tools. The model makes a call for each "CALL name text;".
import Anthropic from "@anthropic-ai/sdk";
import OpenAI from "openai";
import assert from "node:assert/strict";
import { run } from "./checks.mjs";

const { MESH_URL, MESH_KEY: apiKey } = process.env;
const openai = new OpenAI({ baseURL: `${MESH_URL}/v1`, apiKey }), anthropic = new Anthropic({ baseURL: MESH_URL, apiKey });
const files = { model: "mesh", tools: [{ type: "mcp", server_label: "files" }] };
const search = { model: "mesh", max_tokens: 400, messages: [{ role: "user", content: "CALL web_search rome;" }] };
const types = items => items.map(item => item.type).join(" ");

async function approved(send) {
  const asked = await send({ ...files, input: "CALL files__write poem;" });
  const input = [{ type: "mcp_approval_response", approval_request_id: asked.output.at(-1).id, approve: true }];
  const done = await send({ ...files, input, previous_response_id: asked.id });
  assert.equal(types(done.output), "mcp_call message");
  assert.equal(done.output[1].content[0].text, "It says: wrote poem");
}

async function searched(send) {
  const { content, usage } = await send({ ...search, tools: [{ type: "web_search_20250305", name: "web_search", max_uses: 8 }] });
  assert.equal(types(content), "server_tool_use web_search_tool_result text");
  assert.deepEqual([content[0].input, content[2].citations[0].url], [{ query: "rome" }, content[1].content[0].url]);
  assert.equal(usage.server_tool_use.web_search_requests, 1);
}

await run({
  "approval": () => approved(body => openai.responses.create(body)),
  "approval streamed": () => approved(body => openai.responses.stream(body).finalResponse()),
  "approval in the background": () => approved(body => openai.responses.stream({ ...body, background: true }).finalResponse()),
  "response's search streamed": async () => {
    const stream = openai.responses.stream({ model: "mesh", input: "CALL web_search rome;", tools: [{ type: "web_search" }] }), added = [];
    const { output } = await stream.on("response.output_text.annotation.added", event => added.push(event.annotation)).finalResponse();
    const { text, annotations } = output[1].content[0];
    assert.deepEqual(added, annotations);
    assert.equal(text.slice(added[0].start_index, added[0].end_index), "[1]");
  },
  "chat's search streamed": async () => {
    const { message, finish_reason } = (await openai.chat.completions.stream({ ...search, web_search_options: {} }).finalChatCompletion()).choices[0];
    assert.deepEqual([message.content, finish_reason, message.annotations.length], ["It says: [1] Rome", "stop", 1]);
  },
  "message's search": () => searched(body => anthropic.messages.create(body)),
  "message's search streamed": () => searched(body => anthropic.messages.stream(body).finalMessage()),
});
