// The same file must give the same prompt by every API, whether it is sent along or uploaded.
import Anthropic from "@anthropic-ai/sdk";
import OpenAI, { toFile } from "openai";
import assert from "node:assert/strict";
import { failure, run } from "./checks.mjs";

const host = process.env.MESH_URL, model = "mesh", filename = "notes.txt", text = "Who is Otto?";
const openai = new OpenAI({ baseURL: `${host}/v1`, apiKey: "none", maxRetries: 0 });
const anthropic = new Anthropic({ baseURL: host, apiKey: "none", maxRetries: 0 });
const notes = "The zebra is called Otto.", data = Buffer.from(notes).toString("base64"), file_data = `data:text/plain;base64,${data}`;
const { id: file_id } = await openai.files.create({ file: await toFile(Buffer.from(notes), filename), purpose: "user_data" });

const asking = (part, type = "text") => [{ role: "user", content: [part, { type, text }] }];
const chat = file => openai.chat.completions.create({ model, messages: asking({ type: "file", file }) });
const respond = file => openai.responses.stream({ model, input: asking({ type: "input_file", ...file }, "input_text") }).finalResponse();
const expected = (await chat({ filename, file_data })).usage.prompt_tokens;

await run({
  async chat() {
    assert.ok(expected > (await openai.chat.completions.create({ model, messages: [{ role: "user", content: notes + text }] })).usage.prompt_tokens);
    for (const file of [{ filename, file_data: data }, { file_id }])
      assert.equal((await chat(file)).usage.prompt_tokens, expected);
  },
  async responses() {
    for (const file of [{ filename, file_data }, { file_id }])
      assert.equal((await respond(file)).usage.input_tokens, expected);
  },
  async messages() {
    const sources = [
      { type: "base64", media_type: "application/pdf", data }, { type: "text", media_type: "text/plain", data: notes },
      { type: "content", content: [{ type: "text", text: notes }] }, { type: "content", content: notes }, { type: "file", file_id },
    ];
    for (const source of sources) {
      const messages = asking({ type: "document", title: filename, source, citations: { enabled: false } });
      assert.equal((await anthropic.messages.stream({ model, messages, max_tokens: 9 }).finalMessage()).usage.input_tokens, expected);
      assert.equal((await anthropic.messages.countTokens({ model, messages })).input_tokens, expected);
    }
  },
  async "a deleted file"() {
    await openai.files.delete(file_id);
    assert.equal((await failure(chat({ file_id }))).status, 404);
  },
});
