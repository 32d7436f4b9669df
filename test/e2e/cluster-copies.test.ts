/**
 * Goal: logs and results outlive their node, through REST and the command line.
 * Method: two real nodes. One runs the tasks and is killed, removed, and restored from its disk
 * under a new identity.
 *
 * @module-tag smoke
 */
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { createCli } from "../support/cli.ts";
import { joinTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { startTestNode } from "../support/node.ts";
import { expectFailed, expectRefused } from "../support/refusal.ts";
import { bashTask } from "../support/tasks.ts";
import { tempDirectory } from "../support/temp-directory.ts";

const numbers = Array.from({ length: 5_000 }, (_, index) => `${index + 1}\n`).join("");
const command = "seq 5000; mkdir out; echo frogs > out/made; ln -s /etc/hostname outside";

test("logs and results are readable after their node is killed, removed and restored", async () => {
  const place = await tempDirectory();
  mkdirSync(join(place, "types"));
  const type = `command = "${command}"\n[retention]\ncopies = 2\n`;
  writeFileSync(join(place, "types/precious.toml"), type);
  const rabbit = await startTestNode({ args: ["--name", "rabbit"] });
  const nodes = [rabbit];
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.dispose()));
  });
  const args = ["--types", join(place, "types")];
  const badger = await joinTestCluster(rabbit, { name: "badger", args });
  nodes.push(badger);
  const cli = createCli(rabbit.url);
  const run = async (body, state) => {
    const { id } = await badger.submit({ ...body, tags: ["node:badger"] });
    return (await rabbit.reaches(id, state)).id;
  };
  await eventually("badger sees rabbit", async () =>
    (await cli.output("ls", "nodes")).includes("badger"),
  );
  const plain = await run(bashTask("echo said"), "SUCCESS");
  const failed = await run(bashTask("seq 5000; echo oops >&2; exit 3"), "ERROR");
  const copied = await run({ type: "precious" }, "SUCCESS");
  for (const id of [failed, copied]) {
    await eventually("it is copied", async () => (await rabbit.task(id)).copies?.length === 2);
  }
  expect(await cli.output("show", failed)).toMatch(/^copies +badger, rabbit \(only the end/m);
  await badger.kill("SIGKILL");

  const raw = await rabbit.request("GET", `/task/${failed}/log/raw`);
  expect(raw.headers.get("x-blanket-tail-only")).toBe("true");
  expect(await raw.text()).toMatch(/^\[cut: 15701 bytes, .*\]\n/);
  for (const flags of [[], ["--follow"], ["--json"], ["--tail", "3"]]) {
    const { code, out, err } = await cli.blanket("logs", failed, ...flags);
    expect(out).toContain("5000");
    // Only the last lines are whole.
    expect(code).toBe(flags.includes("--tail") ? 0 : 1);
    expect(err.match(/this is only the end of the log/g)).toHaveLength(1);
  }
  expect((await rabbit.request("GET", `/task/${plain}/log/raw`)).status).toBe(503);
  expect(await cli.output("logs", copied)).toBe(numbers);

  await eventually("badger is removed", async () => {
    return (await rabbit.request("DELETE", "/node/badger")).status === 200;
  });
  const got = await cli.blanket("get", copied, join(place, "got"));
  expect(got.err).toContain("outside");
  expect(readFileSync(join(place, "got/out/made"), "utf8")).toBe("frogs\n");
  const gone = { status: 410, code: "FILES_GONE", says: "badger was removed" } as const;
  await expectRefused(await rabbit.request("GET", `/results/${failed}/`), gone);
  expectFailed(await cli.blanket("logs", plain), 4, gone.says);
  expect(await cli.output("show", plain)).toMatch(/^copies +none/m);

  const dataDirectory = join(place, "restored");
  const filter = (path) => !path.startsWith(join(badger.dataDirectory, "keeper"));
  cpSync(badger.dataDirectory, dataDirectory, { recursive: true, filter });
  rmSync(join(dataDirectory, "node.key"));
  nodes.push(await startTestNode({ args: ["--name", "stoat"], dataDirectory }));
  await eventually("stoat has it", async () => (await rabbit.task(plain)).copies?.length === 1);
  expect(await cli.output("logs", plain)).toBe("said\n");
  expect(await cli.output("logs", failed, "--stream", "stdout")).toBe(numbers);
}, 120_000);
