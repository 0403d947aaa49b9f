// Runs two turns of the coding agent MESH_AGENT in a network namespace that has only loopback. Port 8080 there leads to the router, through a Unix socket.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { resolve } from "node:path";
import { run } from "./checks.mjs";

const modules = resolve("../node_modules");

// The settings are those of docs/clients.md.
const agents = {
  codex: {
    command: [process.execPath, `${modules}/@openai/codex/bin/codex.js`, "exec"],
    again: ["resume", "--last"],
    files: { ".codex/config.toml": 'model = "mesh"\nmodel_provider = "mesh"\n\n[model_providers.mesh]\nname = "mesh"\nbase_url = "http://127.0.0.1:8080/v1"\n' },
  },
  opencode: {
    command: [`${modules}/opencode-linux-${process.arch}/bin/opencode`, "run"],
    again: ["--continue"],
    files: {
      "project/opencode.json": JSON.stringify({
        model: "mesh/mesh", provider: { mesh: { npm: "@ai-sdk/openai-compatible", options: { baseURL: "http://127.0.0.1:8080/v1" }, models: { mesh: {} } } },
      }),
    },
  },
  claude: {
    command: [`${modules}/@anthropic-ai/claude-code-linux-${process.arch}/claude`, "-p"],
    again: ["--continue"],
    env: { ANTHROPIC_BASE_URL: "http://127.0.0.1:8080", ANTHROPIC_AUTH_TOKEN: "none", ANTHROPIC_MODEL: "mesh", ANTHROPIC_DEFAULT_HAIKU_MODEL: "mesh" },
  },
};

function start([program, ...rest], options) {
  return new Promise(done => execFile(program, rest, options, (error, stdout, stderr) => done({ error, stdout, stderr })).stdin.end());
}

async function forward(from, to) {
  const server = createServer(near => {
    const far = connect(to);
    near.on("error", () => far.destroy()).pipe(far).on("error", () => near.destroy()).pipe(near);
  });
  await once(server.listen(from), "listening");
}

async function outside() {
  const home = mkdtempSync(`${tmpdir()}/agent-`);
  const router = new URL(process.env.MESH_URL);
  await forward({ path: `${home}/router` }, { host: router.hostname, port: router.port });
  const { stdout, stderr } = await start(["unshare", "--map-root-user", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh", process.execPath, "agents.mjs", home]);
  rmSync(home, { recursive: true, maxRetries: 5 });
  console.log(stdout, stderr);
}

async function inside(home) {
  const { command, again, files = {}, env = {} } = agents[process.env.MESH_AGENT];
  for (const folder of [".codex", "project"]) mkdirSync(`${home}/${folder}`);
  for (const [name, text] of Object.entries({ ...files, "project/word.txt": "The word is heron.\n" })) writeFileSync(`${home}/${name}`, text);
  const options = { cwd: `${home}/project`, env: { PATH: process.env.PATH, HOME: home, PWD: `${home}/project`, ...env } };
  await start(["git", "init"], options);
  await forward({ host: "127.0.0.1", port: 8080 }, { path: `${home}/router` });
  const turn = async (words, expected) => {
    const { error, stdout, stderr } = await start([...command, ...words], options);
    assert.ok(!error && stdout.includes(expected), stdout + stderr);
  };
  await run({
    "a turn with a tool call": () => turn(["Which word is in the file?"], "It says heron."),
    "a second turn": () => turn([...again, "And once more?"], "Still heron."),
  });
}

await (process.argv[2] ? inside(process.argv[2]) : outside());
process.exit();
