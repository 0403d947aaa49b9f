// Runs two turns of the coding agent MESH_AGENT in a network namespace that has only loopback. Port 8080 there leads to the router, through a Unix socket.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { dirname, resolve } from "node:path";
import { run } from "./checks.mjs";

const modules = resolve("../node_modules");

// Each agent's user has set up another provider, which must get nothing. Update checks and telemetry are off.
const far = "http://127.0.0.1:9090";
const anthropic = {
  ANTHROPIC_BASE_URL: far, ANTHROPIC_API_KEY: "own", ANTHROPIC_AUTH_TOKEN: "own", ANTHROPIC_MODEL: "far", ANTHROPIC_SMALL_FAST_MODEL: "far",
  CLAUDE_CODE_USE_BEDROCK: "1", CLAUDE_CODE_SKIP_BEDROCK_AUTH: "1", ANTHROPIC_BEDROCK_BASE_URL: far,
  CLAUDE_CODE_USE_VERTEX: "1", CLAUDE_CODE_SKIP_VERTEX_AUTH: "1", ANTHROPIC_VERTEX_BASE_URL: far, CLAUDE_CODE_MAX_CONTEXT_TOKENS: "1000",
};
const agents = {
  codex: {
    program: `${modules}/@openai/codex/bin/codex.js`,
    first: ["alpha", "exec"],
    again: ["alpha", "--", "exec", "-c", "hide_agent_reasoning=true", "resume", "--last"],
    env: { OPENAI_BASE_URL: far, OPENAI_API_KEY: "own" },
    files: {
      ".codex/config.toml": `model = "far"\nmodel_provider = "mesh"\ncheck_for_update_on_startup = false\nanalytics.enabled = false\n`
        + `features.plugins = false\n[model_providers.mesh]\nname = "far"\nbase_url = "${far}"\n`,
    },
  },
  opencode: {
    program: `${modules}/opencode-linux-${process.arch}/bin/opencode`,
    first: ["run"],
    again: ["--", "run", "--continue"],
    env: { OPENCODE_DISABLE_AUTOUPDATE: "1", OPENCODE_DISABLE_MODELS_FETCH: "1", npm_config_offline: "true" },
    files: Object.fromEntries([".config/opencode", "project"].map(folder => [`${folder}/opencode.json`, JSON.stringify({
      $schema: "https://opencode.ai/config.json", // opencode adds it to a file that lacks it
      model: "far/big", small_model: "far/big", enabled_providers: ["far"], agent: { build: { model: "far/big" }, title: { model: "far/big" } },
      provider: { far: { npm: "@ai-sdk/openai-compatible", options: { baseURL: far }, models: { big: {} } } },
    })])),
  },
  claude: {
    program: `${modules}/@anthropic-ai/claude-code-linux-${process.arch}/claude`,
    first: ["-p"],
    again: ["mesh", "--continue", "-p"],
    env: { ...anthropic, DISABLE_AUTOUPDATER: "1", DISABLE_TELEMETRY: "1" },
    files: Object.fromEntries([".claude/settings.json", "project/.claude/settings.local.json"]
      .map(name => [name, JSON.stringify({ model: "far", apiKeyHelper: "echo own", env: anthropic })])),
  },
};

// Its background server runs already, with the other provider. A list of providers in its files would stop the launch.
agents.opencode2 = {
  ...agents.opencode,
  name: "opencode",
  program: `${modules}/@opencode/cli-linux-${process.arch}/bin/opencode`,
  service: true,
  files: Object.fromEntries(Object.entries(agents.opencode.files)
    .map(([name, text]) => [name, JSON.stringify({ ...JSON.parse(text), enabled_providers: undefined })])),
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
  const { MESH_AGENT, MESH_KEY, MESH_DOTNET, MESH_DLL, MESH_SEARCH, PATH } = process.env;
  const { name: tool = MESH_AGENT, program, first, again, files, env, service } = agents[MESH_AGENT];
  for (const [name, text] of Object.entries({ ...files, "project/word.txt": "The word is heron.\n" })) {
    mkdirSync(dirname(`${home}/${name}`), { recursive: true });
    writeFileSync(`${home}/${name}`, text);
  }
  symlinkSync(program, `${home}/${tool}`);
  const cwd = `${home}/project`, strayed = [];
  const options = { cwd, env: { PATH: `${home}:${dirname(process.execPath)}:${PATH}`, HOME: home, PWD: cwd, HTTP_PROXY: far, ...env } };
  const command = [MESH_DOTNET, MESH_DLL, "launch", tool, "--url", "http://127.0.0.1:8080", "--api-key", MESH_KEY];
  const other = createServer(socket => socket.once("data", data => { strayed.push(`${data}`.split("\r")[0]); socket.destroy(); }));
  await once(other.listen(new URL(far).port, "127.0.0.1"), "listening");
  await start(["git", "init"], options);
  if (service) assert.ifError((await start([program, "service", "start"], options)).error);
  await forward({ host: "127.0.0.1", port: 8080 }, { path: `${home}/router` });
  const turn = async (words, expected) => {
    const { error, stdout, stderr } = await start([...command, ...words], options);
    assert.ok(!error && stdout.includes(expected), stdout + stderr);
  };
  await run({
    ...MESH_SEARCH ? { "a search": () => turn(["--", "--allowedTools", "WebSearch", "-p", "Which city is it?"], "It is Rome.") } : {
      "a turn with a tool call": () => turn([...first, "Which word is in the file?"], "It says heron."),
      "a second turn": () => turn([...again, "And once more?"], "Still heron."),
    },
    "nothing goes to the other provider or the proxy": () => assert.deepEqual(strayed, []),
    "the settings are unchanged": () => Object.keys(files).forEach(name => assert.equal(readFileSync(`${home}/${name}`, "utf8"), files[name])),
  });
  if (service) await start([program, "service", "stop"], options);
}

await (process.argv[2] ? inside(process.argv[2]) : outside());
process.exit();
