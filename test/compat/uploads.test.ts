/** Uploads of this checkout against released nodes, alone and in a mixed cluster. */
import { readFileSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { createClient } from "../../src/client/index.ts";
import { createCli } from "../support/cli.ts";
import { joinTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { startTestNode } from "../support/node.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import {
  firstRelease,
  importFrom,
  isAtLeast,
  liveReleases,
  releases,
  startNode,
} from "./support/builds.ts";

test("single files reach a node of 0.1.0, and a directory is refused", async () => {
  const old = await startTestNode({
    program: [firstRelease.launcher],
    environment: { BLANKET_NAME: "rabbit" },
  });
  onTestFinished(() => old.dispose());
  const upgraded = await joinTestCluster(old, { name: "otter" });
  onTestFinished(() => upgraded.dispose());
  await eventually("otter knows rabbit's workers", async () =>
    (await (await upgraded.request("GET", "/worker/")).text()).includes("rabbit"),
  );
  const directory = await tempDirectory();
  const script = join(directory, "hello.sh");
  writeFileSync(script, "echo hello\n", { mode: 0o755 });

  for (const { url } of [old, upgraded]) {
    const run = (path) =>
      createCli(url).blanket("run", "-t", "node:rabbit", "--follow", "-f", path, "sh hello.sh");
    expect(await run(script)).toEqual({
      code: 0,
      out: "hello\n",
      err: expect.stringContaining("hello.sh will not be executable"),
    });
    expect(await run(directory)).toMatchObject({
      code: 5,
      err: expect.stringContaining("upgrade"),
    });
  }
});

test("a directory gets new times, with a warning, while a node of 0.3.0 is live", async () => {
  const old = await startNode(releases.find(({ version }) => version === "0.3.0"));
  onTestFinished(() => old.dispose());
  const upgraded = await joinTestCluster(old, { name: "otter" });
  onTestFinished(() => upgraded.dispose());
  await eventually(
    "otter knows the other node",
    async () => (await (await upgraded.request("GET", "/node/")).json()).length === 2,
  );
  const directory = await tempDirectory();
  writeFileSync(join(directory, "a"), "a");
  utimesSync(join(directory, "a"), 1_000, 1_000);

  for (const { url } of [old, upgraded]) {
    expect(
      await createCli(url).blanket("run", "--follow", "-f", `${directory}:src`, "stat -c %Y src/a"),
    ).toEqual({
      code: 0,
      out: expect.stringMatching(/^\d{10}\n$/),
      err: expect.stringContaining("files in src will get new modification times"),
    });
  }
});

// A node of 0.2.0 cannot keep a file private.
const builds = liveReleases({ always: ["0.2.0"] });

test.each(builds)("the client repeats a key of $version, and gets the results", async (build) => {
  const node = await startNode(build);
  onTestFinished(() => node.dispose());
  const create = await importFrom<typeof createClient>(build, "createClient");
  const [before, client] = [create({ url: node.url }), createClient({ url: node.url })];
  onTestFinished(() => [before, client].forEach(({ close }) => close()));
  const directory = await tempDirectory();
  const path = join(directory, "hello.sh");
  writeFileSync(path, "echo hello\n", { mode: 0o700 });
  const files = ["z.sh", "in/a.sh"].map((destination) => ({ path, destination }));
  const fields = { type: "bash_task", key: "once", environment: { DEFAULT_COMMAND: "sh z.sh" } };

  const { id } = (await before.submit(fields, files)).task;
  const again = await client.submit(fields, files);
  expect(again).toMatchObject({ created: false, task: { id } });
  expect(again.warnings.join().includes("will not stay private")).toBe(!isAtLeast(build, "0.3.0"));
  let output = "";
  await client.follow(id, ({ bytes }) => (output += String(bytes)));
  expect([output, (await client.wait(id)).state]).toEqual(["hello\n", "SUCCESS"]);
  await client.download(id, join(directory, "out"));
  expect(readFileSync(join(directory, "out/in/a.sh"), "utf8")).toBe("echo hello\n");

  const { task } = await client.submit({ ...fields, key: "waits", tags: ["absent"] });
  expect((await client.editTask(task.id, {}, { files })).files).toHaveLength(2);
});
