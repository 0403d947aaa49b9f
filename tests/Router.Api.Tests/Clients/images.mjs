// The model's weights are random, so its words mean nothing. But the same prompt must give the same answer by every API.
import Anthropic from "@anthropic-ai/sdk";
import { Ollama } from "ollama";
import OpenAI from "openai";
import assert from "node:assert/strict";
import { failure, run } from "./checks.mjs";

const host = process.env.MESH_URL, url = seed => `${process.env.IMAGES_URL}/${seed}`;
const openai = new OpenAI({ baseURL: `${host}/v1`, apiKey: "none", maxRetries: 0 });
const anthropic = new Anthropic({ baseURL: host, apiKey: "none", maxRetries: 0 });
const ollama = new Ollama({ host });

const file = new Uint8Array(await (await fetch(url(1))).arrayBuffer());
const data = Buffer.from(file).toString("base64"), dataUrl = `data:image/bmp;base64,${data}`;
const model = "mesh", text = "What is this?", options = { temperature: 0, num_predict: 1 };
const user = (...content) => ({ role: "user", content });
const asking = (...urls) => user(...urls.map(url => ({ type: "image_url", image_url: { url } })), { type: "text", text });
const block = { type: "image", source: { type: "base64", media_type: "image/png", data } };
const chat = (...messages) => openai.chat.completions.create({ model, messages, temperature: 0, max_tokens: 1, logprobs: true });
const respond = more => openai.responses.create({ model, temperature: 0, max_output_tokens: 1, ...more });
const message = (...messages) => anthropic.messages.stream({ model, messages, temperature: 0, max_tokens: 1 }).finalMessage();
const promptTokens = ({ usage }) => usage.input_tokens + usage.cache_read_input_tokens;
const logprob = answer => answer.choices[0].logprobs.content[0].logprob;

const first = await chat(asking(dataUrl));
const expected = [first.usage.prompt_tokens, first.choices[0].message.content];
const imageTokens = expected[0] - (await chat(asking())).usage.prompt_tokens;

await run({
  async chat() {
    assert.ok(imageTokens > 0);
    const [same, other] = [await chat(asking(url(1))), await chat(asking(url(2)))];
    assert.ok(Math.abs(logprob(same) - logprob(first)) < Math.abs(logprob(other) - logprob(first)));
    assert.equal((await chat(asking(data, url(2)))).usage.prompt_tokens, expected[0] + imageTokens);
  },
  async responses() {
    for (const image_url of [dataUrl, url(1)]) {
      const answer = await respond({ input: [user({ type: "input_image", image_url }, { type: "input_text", text })] });
      assert.deepEqual([answer.usage.input_tokens, answer.output_text], expected);
      assert.equal((await openai.responses.inputItems.list(answer.id)).data[0].content[0].image_url, image_url);
      const whole = await chat(asking(dataUrl), { role: "assistant", content: answer.output_text }, asking());
      assert.equal((await respond({ input: text, previous_response_id: answer.id })).usage.input_tokens, whole.usage.prompt_tokens);
    }
  },
  async "output of a function"() {
    const call = { type: "function_call", call_id: "1", name: "look", arguments: "{}" }, image = { type: "input_image", image_url: dataUrl };
    const count = async (...output) => (await respond({ input: [asking(), call, { type: "function_call_output", call_id: "1", output }] })).usage.input_tokens;
    assert.equal(await count(image, image) - await count(image), imageTokens);
  },
  async messages() {
    for (const image of [block, { type: "image", source: { type: "url", url: url(1) } }]) {
      const answer = await message(user(image, { type: "text", text }));
      assert.deepEqual([promptTokens(answer), answer.content[0]?.text ?? ""], expected);
    }
  },
  async "result of a tool"() {
    const call = { role: "assistant", content: [{ type: "tool_use", id: "1", name: "look", input: {} }] };
    const count = async (...content) => promptTokens(await message(asking(), call, user({ type: "tool_result", tool_use_id: "1", content })));
    assert.equal(await count(block, block) - await count(block), imageTokens);
  },
  async "count tokens"() {
    assert.equal((await anthropic.messages.countTokens({ model, messages: [user(block, { type: "text", text })] })).input_tokens, expected[0]);
  },
  async "ollama chat"() {
    const count = async (...images) => (await ollama.chat({ model, options, messages: [{ role: "user", content: text, images }] })).prompt_eval_count;
    assert.equal(await count(data, data) - await count(file), imageTokens);
  },
  async "ollama generate"() {
    const answer = await ollama.generate({ model, options, prompt: text, images: [file] });
    assert.deepEqual([answer.prompt_eval_count, answer.response], expected);
    assert.deepEqual(answer.context, []);
    assert.ok((await ollama.generate({ model, options, prompt: text, context: answer.context })).done);
  },
  async errors() {
    const broken = await failure(chat(asking("data:image/png;base64,aGVsbG8=")));
    assert.deepEqual([broken.status, broken.code, broken.param], [400, "invalid_image", "messages[0].content[0].image_url.url"]);
    assert.match((await failure(respond({ input: [user({ type: "input_image", file_id: "file-1" })] }))).message, /file_id.*no uploaded files as images/);
    assert.equal((await failure(message(user({ type: "image", source: { ...block.source, data: "?" } })))).status, 400);
  },
});
