/** The release's command line and TypeScript client against a node of this version. */
import { readFileSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { userInfo } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

import { createClient } from "../../src/client/index.ts";
import type { TaskView } from "../../src/core/task/task-view.ts";
import type { TestNode } from "../support/node.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import { current, importFrom, release, runCli, runCliJson, startNode } from "./support/builds.ts";
import { call, outputOf, script } from "./support/requests.ts";
import { storeUploads } from "./support/stored-work.ts";

const containing = (fields: object) => expect.arrayContaining([expect.objectContaining(fields)]);

let node: TestNode;

beforeAll(async () => {
  node = await startNode(current, { args: ["--name", "rabbit", "--slots", "2"] });
});
afterAll(() => node?.dispose());

const blanket = (...args: string[]) => runCli(release, args, { BLANKET_URL: node.url });
const json = <T>(...args: string[]) => runCliJson<T>(release, args, { BLANKET_URL: node.url });

test("run streams the output and returns the exit code", async () => {
  const failed = await blanket(
    "run",
    "--follow",
    "--exit-code",
    "--",
    "echo a; echo b >&2; exit 7",
  );
  expect(failed).toMatchObject({ code: 7, out: "a\n", err: expect.stringMatching(/^b$/m) });
  expect(await blanket("run", "--wait", "--", "false")).toMatchObject({ code: 1 });
});

test("submit, wait, show, logs, get, ps and rm", async () => {
  const directory = await tempDirectory();
  writeFileSync(join(directory, "in.txt"), "uploaded\n");
  const args = ["-e", "DEFAULT_COMMAND=tee out.txt < in.txt", "-f", `${directory}/in.txt:in.txt`];
  const submit = () => json<TaskView>("submit", "bash_task", "--key", release.version, ...args);
  const { id } = await submit();
  expect(await submit()).toMatchObject({ id });

  expect(await blanket("wait", id)).toMatchObject({ code: 0 });
  expect(await json("show", id.slice(0, 8))).toMatchObject({ id, state: "SUCCESS", exitCode: 0 });
  expect(await blanket("logs", id)).toMatchObject({ code: 0, out: "uploaded\n" });
  expect(await json("get", id, join(directory, "got"))).toMatchObject({ id, leftOut: 0 });
  expect(readFileSync(join(directory, "got/out.txt"), "utf8")).toBe("uploaded\n");
  expect(await json("ps")).toEqual(containing({ id, state: "SUCCESS" }));

  // The text views read fields that `--json` only passes through.
  for (const command of [["show", id], ["ps"], ["top"]]) {
    expect(await blanket(...command)).toMatchObject({ code: 0, err: "" });
  }
  expect(await blanket("rm", id)).toMatchObject({ code: 0 });
  expect((await node.request("GET", `/task/${id}`)).status).toBe(404);
});

test("why, edit, pause, resume, cancel and retry", async () => {
  const { id } = await node.submit(script("true", { tags: ["nobody"] }));
  expect(await json("why", id)).toMatchObject({ nodes: [{ node: "rabbit" }] });
  expect(await json("edit", id, "--priority", "5")).toMatchObject({ id, priority: 5 });
  for (const [command, state] of [
    ["pause", "PAUSED"],
    ["resume", "WAITING"],
    ["cancel", "STOPPED"],
  ] as const) {
    expect(await json(command, id)).toMatchObject({ id, state });
  }
  expect(await json("retry", id)).toMatchObject({ retryOf: id });
});

test("submit --from sends a list", async () => {
  const file = join(await tempDirectory(), "tasks.jsonl");
  writeFileSync(file, `${JSON.stringify(script("true"))}\n`.repeat(2));
  const { code, out } = await blanket("submit", "--from", file, "-q");
  expect({ code, ids: out.trim().split("\n").length }).toEqual({ code: 0, ids: 2 });
});

test("ls, worker, cordon, token and doctor", async () => {
  expect(await json("ls", "types")).toEqual(containing({ name: "bash_task", valid: true }));
  expect(await json("ls", "nodes")).toMatchObject([{ name: "rabbit", version: current.version }]);
  const tags = [`gpu-${release.version}`];
  expect(await json("worker", "-d", "-t", ...tags)).toMatchObject([{ tags }]);
  expect(await json("ls", "workers")).toEqual(containing({ tags }));
  expect(await json("cordon", "rabbit")).toMatchObject({ cordoned: true });
  expect(await json("uncordon", "rabbit")).toMatchObject({ cordoned: false });
  expect(await json("token")).toMatchObject({ token: expect.any(String) });

  const { token } = await json<{ token: string }>("token", "create", "--scope", "read");
  expect(await blanket("ps", "--token", token)).toMatchObject({ code: 0 });

  // The exit code of doctor depends on this machine's disk and load.
  const { out } = await blanket("doctor", "--json");
  expect(out).toContain(current.version);
});

test("run seals an environment, and sends file times", async () => {
  const uploads = await storeUploads(release, node, `for-${release.version}`);
  await uploads.runOn(node);
});

test("the client uploads, edits, follows, downloads and reports errors", async () => {
  const create = await importFrom<typeof createClient>(release, "createClient");
  const client = create({ url: node.url });
  onTestFinished(() => client.close());
  const directory = await tempDirectory();
  const path = join(directory, "in.txt");
  writeFileSync(path, "uploaded\n");
  utimesSync(path, 1_000, 1_000);
  const environment = { DEFAULT_COMMAND: "cp -p in.txt out.txt; cat out.txt" };
  const fields = { type: "bash_task", key: `client-${release.version}`, environment };
  const files = [{ path, destination: "in.txt" }];

  const { id } = (await client.submit({ ...fields, notBefore: "2100-01-01T00:00Z" }, files)).task;
  await expect(client.submit(fields)).rejects.toMatchObject({ code: "KEY_REUSED" });
  await client.editTask(id, { notBefore: null });
  let output = "";
  await client.follow(id, ({ bytes }) => (output += String(bytes)));
  expect([output, (await client.wait(id)).state]).toEqual(["uploaded\n", "SUCCESS"]);
  await client.download(id, join(directory, "got"));
  expect(readFileSync(join(directory, "got/out.txt"), "utf8")).toBe("uploaded\n");

  expect(statSync(join(directory, "got/out.txt")).mtime.getTime()).toBe(1_000_000);
  const { task } = await client.submit({
    type: "bash_task",
    environment: { DEFAULT_COMMAND: "echo $CREDENTIAL" },
    cwd: "/",
    sealedEnvironment: { CREDENTIAL: "carrot" },
    preemptible: true,
  });
  expect(task).toMatchObject({ preemptible: true });
  expect(await outputOf(node, task.id)).toBe("carrot\n");
});

test("this version's client repeats a key that the release's client has used", async () => {
  const createBefore = await importFrom<typeof createClient>(release, "createClient");
  const [before, client] = [createBefore({ url: node.url }), createClient({ url: node.url })];
  onTestFinished(() => [before, client].forEach(({ close }) => close()));
  const path = join(await tempDirectory(), "hello.sh");
  writeFileSync(path, "echo hello\n", { mode: 0o700 });
  const files = ["z.sh", "in/a.sh"].map((destination) => ({ path, destination }));
  const fields = script("sh z.sh", { key: "once" });

  const { id } = (await before.submit(fields, files)).task;
  expect(await client.submit(fields, files)).toMatchObject({ created: false, task: { id } });
});

test("a repeated import of a crontab keeps a job's input and user", async () => {
  const { username } = userInfo();
  const crontab = join(await tempDirectory(), "jobs");
  writeFileSync(crontab, `@yearly ${username} cat%one%two\n`);
  const importIt = () => json("schedule", "import", crontab, "--system", "--paused");
  await importIt();
  const [{ name }] = await call(node, "GET", "/schedule/");
  await call(node, "PATCH", `/schedule/${name}`, { task: { priority: 1 } });
  await importIt();
  expect(await call(node, "GET", "/schedule/")).toMatchObject([
    { task: { cronInput: "one\ntwo", cronUser: username, priority: 1 } },
  ]);
});
