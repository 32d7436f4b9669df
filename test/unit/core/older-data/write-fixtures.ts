/**
 * Writes fixtures/ by running the releases. A fixture's name ends with the release that wrote it.
 *
 *     npm run fixtures -- [--releases DIRECTORY] [NAME…]
 *
 * DIRECTORY has a build of each release, named after its version. By default, they are built.
 */
import * as fs from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";

import { execa } from "execa";
import { Level } from "level";

import { buildCommit } from "../../../compat/support/build-release.ts";
import { releaseCommits } from "../../../compat/support/releases.ts";
import { eventually } from "../../../support/eventually.ts";
import { startTestNode } from "../../../support/node.ts";

/** Fixed, because records contain the paths of their node. */
const scratch = "/tmp/blanket-fixtures";
const fixtures = join(import.meta.dirname, "fixtures");

const workflow = `[steps.greet]\ncommand = "echo hello"\n`;
const archiving = `[retention]\nkeep = "archive"\nsuccess = "1h"\n`;
const fail = (...words: readonly string[]) => `${words.join("; ")}; exit 1`;

const scenarios: Record<string, (start: Start, path: string) => Promise<void>> = {
  async "store-0.1.0"(start, path) {
    const node = await start();
    await node.reaches((await node.submit(script("running", "sleep 600"))).id, "RUNNING");
    await saveStore(node, path);
  },

  async "store-0.2.0"(start, path) {
    const node = await start({ "task-types/greet.toml": workflow, jobs: "@yearly sleep 1 &\n" });
    await node.blanket("schedule", "add", "yearly", "@yearly", "--", "true");
    await node.blanket("schedule", "import", "jobs");
    await node.blanket("submit", "greet", "--key", "workflow", "--wait");
    const save = fail("echo 7 > state", `${node.launcher} checkpoint half --file state`);
    await node.reaches((await node.submit(script("checkpoint", save))).id, "ERROR");
    await node.reaches((await node.submit(script("running", "sleep 600"))).id, "RUNNING");
    await saveStore(node, path);
  },

  async "store-0.3.0"(start, path) {
    const node = await start({
      "task-types/made.toml": `[steps.made]\ncommand = "true"\ncreates = "/tmp"\n`,
      "task-types/never.toml": `[steps.never]\nwait_for = "false"\npoll = "1s"\ntimeout = "2s"\n`,
    });
    await node.blanket("schedule", "add", "slow", "@every 2s", "--", "sleep", "600");
    await node.blanket("submit", "made", "--wait");
    await node.reaches((await node.submit({ type: "never" })).id, "ERROR", "TIMEDOUT");
    const hog = script("hog", "(head -c 200M /dev/zero; sleep 600) | tail");
    await node.reaches((await node.submit({ ...hog, resources: { memory: "50MB" } })).id, "ERROR");
    await eventually("a tick is skipped", async () =>
      (await node.blanket("schedule", "show", "slow", "--json")).includes("the previous run"),
    );
    await saveStore(node, path);
  },

  async "pack-0.3.0"(start, path) {
    const node = await start({ "blanket.toml": `log_bytes_max = "4MiB"\n` });
    const array = { range: "1-3", pack: 3 };
    const { id } = await node.submit({ ...script("pack", "yes | head -c 2M"), array });
    await node.reaches(id, "SUCCESS");
    const [pack] = await (await node.request("GET", `/task/?parent=${id}`)).json();
    const mark = join(pack.resultDir, "blanket.stdout.hole");
    await eventually("the log has a hole", () => fs.lstatSync(mark).isSymbolicLink());
    await execa("tar", ["-czf", `${path}.tar.gz`, "--numeric-owner", "-C", pack.resultDir, "."]);
  },

  async "store-0.5.0"(start, path) {
    const node = await start({ "task-types/greet.toml": workflow }, { BLANKET_TIMEOUT_MAX: "1h" });
    const created = await node.request("POST", "/token/", {
      name: "student",
      scope: "submit",
      own: true,
    });
    const environment = { BLANKET_TOKEN: (await created.json()).token };
    const submitArray = (key: string) =>
      node.blanketWith(environment, "run", "--key", key, "--array", "1-1", "--wait", "true");
    await submitArray("alone");
    await node.blanket("submit", "greet", "--key", "workflow", "--wait");
    const save = fail("echo 7 > state", `${node.launcher} checkpoint half --file state`);
    await node.reaches((await node.submit(script("checkpoint", save))).id, "ERROR");
    await node.reaches((await node.submit(script("running", "sleep 600"))).id, "RUNNING");

    const joining = { BLANKET_NAME: "otter", BLANKET_JOIN: (await node.blanket("token")).trim() };
    await start({}, joining, "0.3.0");
    await eventually("otter has joined", async () =>
      (await node.blanket("ls", "nodes")).includes("otter"),
    );
    await submitArray("beside-0.3.0");
    await saveStore(node, path);
  },

  async "items-0.5.0"(start, path) {
    const node = await start({ items: Buffer.from("otter\nbadger\n", "utf16le").toString() });
    const id = await node.blanket("run", "--each", "items", "--quiet", "--", "true");
    await node.reaches(id, "SUCCESS");
    const [blob = ""] = fs.globSync(join(node.dataDirectory, `**/${"[0-9a-f]".repeat(64)}`));
    fs.copyFileSync(blob, `${path}.bin`);
  },

  "archive-0.1.0": (start, path) => archive(start, path, "echo_task"),
  "archive-0.2.0": (start, path) => archive(start, path, "greet"),
  "archive-0.3.0": (start, path) => archive(start, path, "greet"),
  "archive-0.4.0": (start, path) => archive(start, path, "greet"),
};

/** The key tells the tasks apart, because those of 0.1.0 have no name. */
function script(key: string, command: string) {
  return { type: "bash_task", key, environment: { DEFAULT_COMMAND: command } };
}

/** The shortest retention is an hour, so the node starts again with its clock two hours ahead. */
async function archive(start: Start, path: string, type: string): Promise<void> {
  const isWorkflow = type === "greet";
  const types = isWorkflow && { "task-types/greet.toml": workflow };
  const first = await start({ "blanket.toml": archiving, ...types });
  const { id } = await first.submit({ type });
  await first.reaches(id, "SUCCESS");
  await first.kill("SIGTERM");
  const later = "const{now}=Date;Date.now=()=>now()+7200000";
  const node = await start({}, { NODE_OPTIONS: `--import=data:text/javascript,${later}` });
  const isEmpty = async () => (await node.request("GET", `/task/${id}`)).status !== 200;
  await eventually("the task has left", isEmpty, 180_000);
  await node.kill("SIGTERM");
  const [list = ""] = fs.globSync(join(node.dataDirectory, "**/*.jsonl.gz"));
  fs.copyFileSync(list, `${path}.jsonl.gz`);
}

/** Saves the bytes of each task record and journal entry, in base64 and by their database key. */
async function saveStore(node: Awaited<ReturnType<Start>>, path: string): Promise<void> {
  await node.kill("SIGTERM");
  const store = new Level<string, Buffer>(join(node.dataDirectory, "store"), {
    valueEncoding: "buffer",
  });
  const rows = (await store.iterator().all())
    .filter(([key]) => /^(?:task|jrnl)!/.test(key))
    .map(([key, bytes]) => `${key} ${bytes.toString("base64")}\n`);
  await store.close();
  fs.writeFileSync(`${path}.txt`, rows.join(""));
}

type Texts = Readonly<Record<string, string>>;
type Start = (files?: Texts, settings?: Texts, version?: string) => ReturnType<typeof startRelease>;

async function startRelease(version: string, directory: string, files: Texts, settings: Texts) {
  fs.mkdirSync(join(directory, "task-types"), { recursive: true });
  fs.appendFileSync(join(directory, "blanket.toml"), "");
  for (const [name, text] of Object.entries(files)) fs.writeFileSync(join(directory, name), text);
  const launcher = join(scratch, version, "bin/blanket");
  const common = { BLANKET_CONFIG: join(directory, "blanket.toml"), HOME: directory, TZ: "UTC" };
  const node = await startTestNode({
    program: [launcher],
    cwd: directory,
    dataDirectory: join(directory, "data"),
    environment: {
      ...common,
      BLANKET_NAME: "rabbit",
      BLANKET_LISTEN: "127.0.0.1:0",
      BLANKET_SLOTS: "4",
      DOCKER_HOST: "unix:///dev/null",
      ...settings,
    },
  });
  async function blanketWith(environment: Texts, ...args: readonly string[]): Promise<string> {
    const env = { ...common, PATH: "/usr/bin:/bin", BLANKET_URL: node.url, ...environment };
    const options = { cwd: directory, env, extendEnv: false, stdin: "ignore" } as const;
    return (await execa(launcher, args, options)).stdout;
  }
  const blanket = (...args: readonly string[]) => blanketWith({}, ...args);
  return { ...node, launcher, blanket, blanketWith };
}

async function write(name: string): Promise<void> {
  const nodes: Awaited<ReturnType<Start>>[] = [];
  const start: Start = async (files = {}, settings = {}, version = name.slice(-5)) => {
    const node = await startRelease(version, join(scratch, name, version), files, settings);
    nodes.push(node);
    return node;
  };
  try {
    await scenarios[name]?.(start, join(fixtures, name));
    console.log(`wrote ${name}`);
  } finally {
    for (const node of nodes.toReversed()) await node.dispose();
  }
}

const { values, positionals } = parseArgs({
  options: { releases: { type: "string" } },
  allowPositionals: true,
});
const names = positionals.length > 0 ? positionals : Object.keys(scenarios);
const unknown = names.filter((name) => !Object.hasOwn(scenarios, name));
if (unknown.length > 0) throw new Error(`There is no fixture ${unknown.join(", ")}.`);
fs.mkdirSync(fixtures, { recursive: true });
fs.mkdirSync(scratch);
try {
  for (const { version, commit } of releaseCommits) {
    const built = values.releases && fs.realpathSync(join(values.releases, version));
    if (built) fs.symlinkSync(built, join(scratch, version));
    else await buildCommit(join(scratch, version), commit);
  }
  // Together, because each archive waits a minute for the cleaner.
  const results = await Promise.allSettled(names.map(write));
  const failures = results.flatMap((result) => (result.status === "rejected" ? result.reason : []));
  if (failures.length > 0) throw new AggregateError(failures, "Some fixtures were not written.");
} finally {
  fs.rmSync(scratch, { recursive: true, force: true });
}
