/** A node of 0.2.0 works beside packs and tasks that share a GPU, and blocks new ones. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { createCli } from "../support/cli.ts";
import { joinTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import { type Build, current, releasesSince, startNode, withinMs } from "./support/builds.ts";
import { getText, script } from "./support/requests.ts";

test("a node that returns to 0.2.0 decodes records and gossip with shares and packs", async () => {
  const config = join(await tempDirectory(), "blanket.toml");
  writeFileSync(config, "resources = { gpus = 2 }\n");
  const rabbit = await startNode(current, {
    environment: { BLANKET_NAME: "rabbit", BLANKET_CONFIG: config, BLANKET_SLOTS: "2" },
  });
  onTestFinished(() => rabbit.dispose());
  let otter = await joinTestCluster(rabbit, { name: "otter" });
  onTestFinished(() => otter.dispose());
  const share = { ...script("sleep 600"), resources: { gpus: 0.25 } };
  const tasks = [await rabbit.submit(share), await rabbit.submit(share)];
  for (const { id } of tasks) await otter.reaches(id, "RUNNING");
  const packed = { ...script("echo $BLANKET_INDEX"), array: { range: "1-5", pack: 2 } };
  const sweep = await rabbit.submit({ ...packed, afterAny: tasks.map(({ id }) => id) });

  await otter.kill("SIGTERM");
  otter = await otter.restart(undefined, [(releasesSince("0.2.0")[0] as Build).launcher]);
  await eventually(
    "otter counts the shared GPU once",
    async () => /"used":\{[^}]*"gpus":1\}/.test(await getText(otter, "/node/rabbit")),
    withinMs,
  );
  await rabbit.reaches((await otter.submit(script("true"))).id, "SUCCESS");

  const cli = createCli(rabbit.url);
  const refused = await cli.blanket("submit", "echo_task", "--gpus", "0.5");
  expect(refused.err).toContain("the feature gpu-shares, which otter does not support");
  const chosen = await cli.blanket("submit", "echo_task", "--gpu-memory", "20GB", "--preemptible");
  expect(chosen.err).toContain("the features gpu-cards, preemptible, which otter does not support");
  const unpacked = await cli.blanket("submit", "echo_task", "--array", "1-2", "--pack", "2");
  expect(unpacked.err).toContain("the feature packs, which otter does not support");
  await cli.blanket("cancel", ...tasks.map(({ id }) => id));
  for (const { id } of tasks) await otter.reaches(id, "STOPPED");
  await otter.reaches(sweep.id, "SUCCESS");
  expect((await cli.blanket("logs", sweep.id)).out).toBe("1\n2\n3\n4\n5\n");
});
