/**
 * The exported client sends, waits, follows and downloads, against a real node.
 * @module-tag smoke
 */
import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { existsSync, symlinkSync } from "node:fs";
import { promisify } from "node:util";

import { afterAll, afterEach, beforeAll, expect, test, vi } from "vitest";

import { createClient } from "../../src/client/index.ts";
import { startTestNode } from "../support/node.ts";
import { createProject } from "../support/project.ts";

let node;
let client;

beforeAll(async () => {
  node = await startTestNode();
  client = createClient({ url: node.url });
});
afterAll(() => {
  client.close();
  return node.dispose();
});
afterEach(() => vi.unstubAllEnvs());

const bash = (command, fields = {}) => ({
  type: "bash_task",
  environment: { DEFAULT_COMMAND: command },
  ...fields,
});

async function outputOf(id, options = {}) {
  let text = "";
  const add = ({ path, bytes }) => (text += [...path, bytes].join(":"));
  const { state } = await client.follow(id, add, options);
  return text + state;
}

test("files and directories keep their modes, there and back", async () => {
  const { at, write, modeOf } = await createProject("", {
    "d/.blanketignore": "*.env",
    "d/a.env": "",
    "d/sub/plain": "",
    "d/blanket.progress": "",
  });
  write({ "job.sh": "#!/bin/sh\nlink/tool", "d/sub/tool": "#!/bin/sh\necho hi" }, 0o755);
  write({ data: "private" }, 0o600);
  symlinkSync("sub", at("d/link"));
  const files = [{ path: at("job.sh"), destination: "job.sh" }, `${at("d")}:.`, at("data")];
  const fields = bash("./job.sh", { key: "modes" });
  const { task, warnings } = await client.submit(fields, files);
  expect(warnings.join()).toContain("blanket.progress");
  expect(await outputOf(task.id)).toBe("hi\nSUCCESS");

  const phases = new Set();
  const onProgress = ({ phase }) => phases.add(phase);
  expect(await client.submit(fields, files, { onProgress })).toMatchObject({ created: false });
  await client.download(task.id, at("out"), { onProgress });
  expect([...phases]).toEqual(["reading", "downloading"]);
  for (const name of ["job.sh", "data", "d/link/tool", "d/sub/plain"])
    expect(modeOf(`out/${name.replace("d/", "")}`)).toBe(modeOf(name));
  expect(existsSync(at("out/a.env"))).toBe(false);
  for (const place of ["out", "out.tgz"])
    await expect(client.download(task.id, at(place))).rejects.toHaveProperty(
      "code",
      "COMMAND_INVALID",
    );
});

test("an edit, a retry and a schedule add files to those that are there", async () => {
  const { at, write } = await createProject("", { "in/a": "1", "new/a": "2" });
  write({ job: "#!/bin/sh\ncat in/a; exit 1" }, 0o755);
  const replaced = [`${at("new")}:in`];
  const { task } = await client.submit(bash("./job", { tags: ["absent"] }), [at("job")]);
  await client.editTask(task.id, { tags: [] }, { files: [at("in")] });
  expect(await outputOf(task.id)).toBe("1ERROR");
  expect(await outputOf((await client.retryWith(task.id, {}, replaced)).task.id)).toBe("2ERROR");

  const schedule = { when: "@yearly", task: bash("./job") };
  await client.setSchedule("yearly", schedule, { files: [at("job"), at("in")] });
  await client.editSchedule("yearly", {}, { files: replaced });
  expect(await outputOf((await client.runSchedule("yearly"))[0].id)).toBe("2ERROR");
});

test("an array is followed in order, and saved as folders", async () => {
  const { at, read } = await createProject("");
  const command = "echo $BLANKET_ITEM | tee n; [ $BLANKET_ITEM != 2 ]";
  const { task } = await client.submit(bash(command, { array: { range: "1-3" } }));
  expect(await outputOf(task.id)).toBe("1:1\n2:2\n3:3\nERROR");
  expect(await outputOf(task.id, { failed: true })).toBe("2:2\nERROR");
  expect(await client.wait(task.id)).toMatchObject({ group: { failed: 1 } });
  expect(await client.download(task.id, at("out"))).toMatchObject({ members: 3 });
  expect(read("out/3/n")).toBe("3\n");
});

test("a stopped transfer rejects with the caller's reason, and leaves nothing", async () => {
  const { at } = await createProject("", { big: randomBytes(9_000_000) });
  vi.stubEnv("XDG_CACHE_HOME", at("cache"));
  const reason = new Error("enough");
  function stopIn(wanted) {
    const stop = new AbortController();
    return {
      signal: stop.signal,
      onProgress: ({ phase }) => phase === wanted && stop.abort(reason),
    };
  }
  const submit = (options) => client.submit(bash("true", { key: "big" }), [at("big")], options);
  for (const phase of ["reading", "sending"])
    await expect(submit(stopIn(phase))).rejects.toBe(reason);
  const { task, created } = await submit({});
  expect(created).toBe(true);
  await client.wait(task.id);
  function onProgress() {
    throw reason;
  }
  for (const options of [stopIn("downloading"), { onProgress }]) {
    await expect(client.download(task.id, at("out"), options)).rejects.toBe(reason);
    expect(existsSync(at("out"))).toBe(false);
  }
});

test("a program that gives up on a task exits silently, and the task goes on", async () => {
  const { task } = await client.submit(bash("echo up; sleep 600"));
  const program = `
    import { createClient } from "${new URL("../../dist/client/index.js", import.meta.url).href}";
    const [client, closed, stop] = [createClient(), createClient(), new AbortController()];
    const [id, { signal }] = ["${task.id}", stop];
    const ends = await Promise.allSettled([
      ...Array.from({ length: 20 }, () => client.wait(id, { signal })),
      client.follow(id, () => stop.abort("stopped"), { signal }),
      client.follow(id, () => Promise.reject("thrown")),
      client.wait(id, { timeoutMs: 1 }),
      closed.wait(id),
      closed.follow(id, closed.close),
    ]);
    console.log(...new Set(ends.map(({ reason }) => reason.code ?? reason)));
    console.log(process.listenerCount("SIGINT") + process.listenerCount("SIGTERM"));`;
  const args = ["--input-type=module", "-e", program];
  const env = { BLANKET_URL: node.url };
  expect(await promisify(execFile)(process.execPath, args, { env })).toEqual({
    stdout: "stopped thrown WAIT_TIMEOUT NODE_UNREACHABLE\n0\n",
    stderr: "",
  });
  const until = ({ state }) => state === "RUNNING";
  expect(await client.wait(task.id, { until })).toMatchObject({ state: "RUNNING" });
});
