/** Only in `test:long`, because 0.4.0 needs minutes to fill a record with changes of voters. */
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { changeVoter } from "../support/change-voter.ts";
import { startTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { freePort } from "../support/node.ts";
import { setWitnessed, witnessed } from "../support/schedule-witness.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import { current, releaseAt, runCli, withinMs } from "./support/builds.ts";

const release = releaseAt("0.4.0");
const isLong = process.env["BLANKET_SUITES"] === "all";

async function wearOutAndUpgrade() {
  const names = ["rabbit", "otter", "badger", "heron"];
  // After a full stop, nodes find each other only at their former ports.
  const argsOf = await Promise.all(
    names.map(async () => ["--listen", `127.0.0.1:${await freePort()}`]),
  );
  const members = names.map((name, index) => ({
    name,
    args: argsOf[index],
    program: [release.launcher],
  }));
  const nodes = [...(await startTestCluster(members))];
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.dispose()));
  });
  const blanket = (...args: string[]) => runCli(current, args, { BLANKET_URL: nodes[0].url });
  async function restart(index: number, { launcher }) {
    await nodes[index].kill("SIGTERM");
    nodes[index] = await nodes[index].restart(argsOf[index], [launcher]);
  }

  const file = join(await tempDirectory(), "ticks");
  await setWitnessed(nodes[0], "backup", file, { when: "@every 2s" });
  let changes = 0;
  while (changes < 1_000 && (await changeVoter(nodes[0], "rabbit", "backup"))) changes += 1;
  expect(nodes.map((node) => node.output()).join()).toContain("too large to send");

  for (const node of nodes) await node.kill("SIGTERM");
  const { length: ticks } = witnessed(file);
  for (const index of nodes.keys()) await restart(index, current);
  await eventually("it runs again", () => witnessed(file).length > ticks + 2, withinMs);
  expect(await changeVoter(nodes[0], "rabbit", "backup")).toBe(true);
  expect((await blanket("doctor")).out).not.toContain("the record of");
  expect((await nodes[0].request("DELETE", "/schedule/backup")).ok).toBe(true);
  expect(witnessed(file)).toEqual([...new Set(witnessed(file))]);

  await expect(restart(3, release)).rejects.toThrow(/newer version of Blanket/);
}

test.runIf(isLong)(
  "a schedule that 0.4.0 has worn out runs again after an upgrade",
  { timeout: 900_000 },
  wearOutAndUpgrade,
);
