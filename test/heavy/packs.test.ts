/**
 * Goal: each item of a packed sweep starts once although a daemon dies, and a retry runs exactly
 * those that failed.
 * Method: three real nodes. Every item appends its index to a witness file.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { createCli } from "../support/cli.ts";
import { startTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { tempDirectory } from "../support/temp-directory.ts";

const withinMs = 500_000;

async function sweep(total: number, pack: string): Promise<void> {
  const args = ["--slots", "2"];
  const nodes = [
    ...(await startTestCluster(["rabbit", "otter", "badger"].map((name) => ({ name, args })))),
  ];
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.dispose()));
  });
  const directory = await tempDirectory();
  const [witness, mended, held, gate] = ["witness", "mended", "held", "gate"].map((name) =>
    join(directory, name),
  );
  const started = () =>
    readFileSync(witness, "utf8")
      .split("\n")
      .slice(0, -1)
      .map(Number)
      .toSorted((a, b) => a - b);
  // One item waits, so that the daemon dies in the middle of a pack.
  const hold = `echo $BLANKET_NODE > ${held}; until [ -e ${gate} ]; do sleep 0.05; done`;
  const line = `i=$BLANKET_INDEX; echo $i >> ${witness}; if [ $i = ${total / 4 + 3} ]; then ${hold}; fi; [ $((i % 97)) != 0 ] || [ -e ${mended} ]`;
  const environment = { DEFAULT_COMMAND: line };
  const array = { range: `1-${total}`, pack: Number(pack) || pack };
  const { id } = await nodes[0].submit({ type: "bash_task", environment, array });

  const name = await eventually(
    "an item waits",
    () => readFileSync(held, "utf8").trim() || undefined,
    withinMs,
  );
  const victim = ["rabbit", "otter", "badger"].indexOf(name);
  await nodes[victim].kill("SIGKILL");
  writeFileSync(gate, "");
  nodes[victim] = await nodes[victim].restart(args);

  const cli = createCli(nodes[0].url);
  const all = Array.from({ length: total }, (_, position) => position + 1);
  const failed = all.filter((index) => index % 97 === 0);
  expect((await cli.blanket("wait", id)).code).toBe(1);
  expect((await nodes[0].task(id)).group).toMatchObject({
    succeeded: total - failed.length,
    failed: failed.length,
  });
  expect(started()).toEqual(all);

  writeFileSync(witness, "");
  writeFileSync(mended, "");
  await eventually(
    "the retry is accepted",
    async () => (await cli.blanket("retry", id)).code === 0,
    withinMs,
  );
  expect((await cli.blanket("wait", id)).code).toBe(0);
  expect((await nodes[0].task(id)).group).toMatchObject({ succeeded: total, failed: 0 });
  expect(started()).toEqual(failed);
}

test("a sweep of 600 items survives the death of a daemon", { tags: "smoke" }, () =>
  sweep(600, "100"),
);

test("a sweep of 100,000 items survives the death of a daemon", { timeout: 1_800_000 }, () =>
  sweep(100_000, "auto"),
);
