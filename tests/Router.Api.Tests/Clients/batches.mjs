// The router's script ends an answer of four tokens, and never a longer one.
import OpenAI, { toFile } from "openai";
import assert from "node:assert/strict";
import { setTimeout } from "node:timers/promises";
import { failure, run } from "./checks.mjs";

const openai = new OpenAI({ baseURL: `${process.env.MESH_URL}/v1`, apiKey: "none", maxRetries: 0 });
const url = "/v1/responses", line = (id, most) => JSON.stringify({ custom_id: id, method: "POST", url, body: { input: id, max_output_tokens: most } });

async function create(...lines) {
  const file = await openai.files.create({ file: await toFile(Buffer.from(lines.join("\n")), "rows.jsonl"), purpose: "batch" });
  return openai.batches.create({ input_file_id: file.id, endpoint: url, completion_window: "24h", metadata: { job: "test" } });
}

async function until({ id }, holds) {
  for (; ; await setTimeout(20)) {
    const batch = await openai.batches.retrieve(id);
    if (holds(batch))
      return batch;
  }
}

const linesOf = async id => (await (await openai.files.content(id)).text()).trim().split("\n").map(JSON.parse);

await run({
  async completes() {
    const batch = await until(await create(line("a", 4), line("b", 4)), now => now.completed_at);
    assert.deepEqual([batch.request_counts, batch.metadata, batch.error_file_id], [{ total: 2, completed: 2, failed: 0 }, { job: "test" }, null]);
    assert.deepEqual((await linesOf(batch.output_file_id)).map(one => [one.custom_id, one.response.body.object]), [["a", "response"], ["b", "response"]]);
  },
  async cancels() {
    const batch = await until(await create(line("a", 4), line("b", 100)), now => now.request_counts.completed === 1);
    assert.equal((await openai.batches.cancel(batch.id)).status, "cancelling");
    const { error_file_id } = await until(batch, now => now.cancelled_at);
    assert.deepEqual((await linesOf(error_file_id)).map(one => [one.custom_id, one.error.code]), [["b", "batch_cancelled"]]);
  },
  async fails() {
    assert.equal((await until(await create(line("a", 4), "{"), now => now.failed_at)).errors.data[0].line, 2);
    assert.equal((await failure(openai.batches.retrieve("batch_none"))).status, 404);
  },
  async lists() {
    assert.deepEqual((await Array.fromAsync(openai.batches.list({ limit: 2 }))).map(one => one.status), ["failed", "cancelled", "completed"]);
  },
});
