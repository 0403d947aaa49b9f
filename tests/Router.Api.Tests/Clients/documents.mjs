// OpenAI's client keeps files in a vector store, and asks about them. The model always says "Thirty [1]."
import OpenAI, { toFile } from "openai";
import assert from "node:assert/strict";
import { failure, run } from "./checks.mjs";

const openai = new OpenAI({ baseURL: `${process.env.MESH_URL}/v1`, apiKey: process.env.MESH_KEY });
const file = (name, text) => toFile(Buffer.from(text), name);
const polling = { pollIntervalMs: 20 }, query = "How many days of leave do I get?";
const { id } = await openai.vectorStores.create({ name: "team" });
const asked = { model: "alpha", input: query, tools: [{ type: "file_search", vector_store_ids: [id] }], include: ["file_search_call.results"] };
let leave;

await run({
  async "upload and poll"() {
    leave = await openai.files.create({ file: await file("leave.md", "Everybody gets thirty days of leave."), purpose: "assistants" });
    const added = await openai.vectorStores.files.createAndPoll(id, { file_id: leave.id, attributes: { year: 2026 } }, polling);
    assert.deepEqual([added.status, added.attributes], ["completed", { year: 2026 }]);
    assert.equal(await (await openai.files.content(leave.id)).text(), "Everybody gets thirty days of leave.");
    assert.match((await Array.fromAsync(openai.vectorStores.files.content(leave.id, { vector_store_id: id })))[0].text, /thirty/);
  },
  async "a batch"() {
    const files = await Promise.all([file("old.txt", "Once, leave was short."), file("trains.txt", "Trains are slow."), file("bad.pdf", "%PDF-1.4 x")]);
    const batch = await openai.vectorStores.fileBatches.uploadAndPoll(id, { files }, polling);
    assert.deepEqual([batch.status, batch.file_counts.completed, batch.file_counts.failed], ["completed", 2, 1]);
    const failed = await openai.vectorStores.fileBatches.listFiles(batch.id, { vector_store_id: id, filter: "failed" });
    assert.deepEqual(failed.data.map(one => one.last_error.code), ["invalid_file"]);
  },
  async "pages"() {
    const ids = (await Array.fromAsync(openai.vectorStores.files.list(id, { limit: 1 }))).map(one => one.id);
    assert.equal(new Set(ids).size, 4);
    const all = (await Array.fromAsync(openai.files.list({ limit: 2, purpose: "assistants" }))).map(one => one.id);
    assert.ok(ids.every(one => all.includes(one)));
    assert.ok((await Array.fromAsync(openai.vectorStores.list({ limit: 3 }))).some(store => store.id === id));
  },
  async "search and filter"() {
    const names = async filters => (await Array.fromAsync(openai.vectorStores.search(id, { query, filters }))).map(one => one.filename);
    assert.deepEqual(await names(), ["leave.md", "old.txt"]);
    assert.deepEqual(await names({ type: "gte", key: "year", value: 2026 }), ["leave.md"]);
    await openai.vectorStores.files.update(leave.id, { vector_store_id: id, attributes: { year: 2025 } });
    assert.deepEqual(await names({ type: "gte", key: "year", value: 2026 }), []);
  },
  async "a response, and one that goes on from its items"() {
    const { output } = await openai.responses.create(asked);
    assert.deepEqual([output[0].status, output[0].queries, output[0].results[0].attributes], ["completed", [query], { year: 2025 }]);
    assert.deepEqual(output[1].content[0].annotations, [{ type: "file_citation", file_id: leave.id, filename: "leave.md", index: 7 }]);
    const question = { role: "user", content: query };
    assert.equal((await openai.responses.create({ ...asked, input: [question, ...output, question] })).output[0].mesh.sources[0].number, 3);
  },
  async "a stream"() {
    const cited = [], stream = openai.responses.stream(asked).on("response.output_text.annotation.added", event => cited.push(event.annotation.file_id));
    assert.equal((await stream.finalResponse()).output[0].results[0].filename, "leave.md");
    assert.deepEqual(cited, [leave.id]);
  },
  async "delete"() {
    assert.ok((await openai.files.delete(leave.id)).deleted);
    assert.deepEqual((await openai.responses.create(asked)).output[0].results.map(one => one.filename), ["old.txt"]);
    assert.ok((await openai.vectorStores.delete(id)).deleted);
    assert.ok(await failure(openai.responses.create(asked)) instanceof OpenAI.NotFoundError);
  },
});
