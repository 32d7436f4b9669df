/** Only in `test:long`, because 0.4.0 needs minutes to fill a record with changes of voters. */
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";

import { expect, onTestFinished, test } from "vitest";

import { limits } from "../../src/core/limits.ts";
import { changeVoter } from "../support/change-voter.ts";
import { joinTestCluster, startTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { setWitnessed, witnessed } from "../support/schedule-witness.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import { current, releasesSince, runCli, startNode, withinMs } from "./support/builds.ts";
import { call } from "./support/requests.ts";

const [release] = releasesSince("0.4.0");
const isLong = process.env["BLANKET_SUITES"] === "all";

async function wearOutAndUpgrade() {
  const names = ["rabbit", "otter", "badger", "heron"];
  const members = names.map((name) => ({ name, program: [release.launcher] }));
  const nodes = [...(await startTestCluster(members))];
  onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.dispose()))));
  const blanket = (...args: string[]) => runCli(current, args, { BLANKET_URL: nodes[0].url });
  async function restart(index: number, { launcher }) {
    await nodes[index].kill("SIGTERM");
    nodes[index] = await nodes[index].restart([], [launcher]);
  }

  const file = join(await tempDirectory(), "ticks");
  await setWitnessed(nodes[0], "backup", file, { when: "@every 2s" });
  let changes = 0;
  while (changes < 1_000 && (await changeVoter(nodes[0], "rabbit", "backup"))) changes += 1;
  expect(nodes.map((node) => node.output()).join()).toContain("too large to send");

  for (const index of [0, 1, 2]) await restart(index, current);
  expect((await blanket("doctor")).out).toMatch(/schedule backup has \d+ KiB.*remove.*heron/s);
  const isRefused = async () => {
    const response = await nodes[0].request("DELETE", "/schedule/backup");
    return (await response.text()).includes("RECORD_TOO_LARGE");
  };
  await eventually("its removal is refused", isRefused, withinMs);
  // Count only now: a record at the limit may still have had room for one more tick.
  const { length: ticks } = witnessed(file);
  await pause(6_000);
  expect(witnessed(file)).toHaveLength(ticks);

  await restart(3, current);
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

test.runIf(isLong)("0.4.0 cannot sync with a cluster that has shortened a record", async () => {
  const rabbit = await startNode(current);
  onTestFinished(() => rabbit.dispose());
  const blanket = (...args: string[]) => runCli(current, args, { BLANKET_URL: rabbit.url });
  const id = (await blanket("run", "-q", "--array", "1-1", "--", "false {}")).out.trim();
  for (let retries = 0; retries <= limits.chainEpochsMax; retries += 1) {
    await rabbit.reaches(id, "ERROR");
    await call(rabbit, "PUT", `/task/${id}/retry`);
  }

  const otter = await joinTestCluster(rabbit, {
    name: "otter",
    program: [release.launcher],
    waitsFor: "live",
  });
  onTestFinished(() => otter.dispose());
  await eventually(
    "it rejects the record",
    () => otter.output().includes("rejected a frame"),
    withinMs,
  );
  expect((await blanket("doctor")).out).toContain("otter is too old");
  expect(await call(otter, "GET", "/ops/status/")).toMatchObject({ syncing: true });
});
