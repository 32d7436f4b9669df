/** A node of 0.2.0 works beside tasks that share a GPU, and blocks new ones. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { createCli } from "../support/cli.ts";
import { joinTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import { type Build, current, releasesSince, startNode, withinMs } from "./support/builds.ts";
import { getText, script } from "./support/requests.ts";

test("a node that returns to 0.2.0 decodes records and gossip with shares", async () => {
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
  await cli.blanket("cancel", ...tasks.map(({ id }) => id));
  for (const { id } of tasks) await otter.reaches(id, "STOPPED");
});
