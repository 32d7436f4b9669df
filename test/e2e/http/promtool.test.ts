/**
 * Prometheus's own linter accepts the metrics, except for one name that 0.1.0 already had.
 *
 * @module-tag smoke
 */
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { joinTestCluster } from "../../support/cluster.ts";
import { eventually } from "../../support/eventually.ts";
import { startTestNode } from "../../support/node.ts";
import { tempDirectory } from "../../support/temp-directory.ts";
import { testTool } from "../../support/test-tools.ts";

test("blanket_slots_total is the only finding", { timeout: 300_000 }, async () => {
  const promtool = join(await testTool("promtool"), "promtool");
  const findings = (input: string) =>
    spawnSync(promtool, ["check", "metrics"], { input, encoding: "utf8" }).stderr.trim();
  const only = 'blanket_slots_total non-counter metrics should not have "_total" suffix';
  const config = join(await tempDirectory(), "blanket.toml");
  writeFileSync(config, '[channels.ops]\nkind = "task"\ntype = "echo_task"\n');
  const node = await startTestNode({ args: ["--config", config] });
  onTestFinished(() => node.dispose());
  const scrape = async () => (await node.request("GET", "/metrics")).text();

  const alone = await scrape();
  expect(findings(alone)).toBe(only);
  expect(alone).toContain("# TYPE process_cpu_seconds_total counter");
  expect(alone).toContain(`\nblanket_slots ${/^blanket_slots_total (\d+)$/m.exec(alone)?.[1]}\n`);

  const peer = await joinTestCluster(node, { name: "otter" });
  onTestFinished(() => peer.dispose());
  await node.reaches((await node.submit({ type: "echo_task" })).id, "SUCCESS");
  await node.request("POST", "/task/", {});
  await node.request("PUT", "/schedule/backup", { when: "@daily", task: { type: "echo_task" } });
  await node.submit({ type: "echo_task", notify: { on: ["success"], to: ["ops"] } });
  // promtool skips a metric that has no sample.
  const complete = await eventually(
    "every metric has a sample",
    async () => {
      const text = await scrape();
      const names = Array.from(text.matchAll(/^# TYPE (\w+)/gm), ([, name]) => name);
      return names.every((name) => text.includes(`\n${name}`)) && text;
    },
    60_000,
  );
  expect(findings(complete)).toBe(only);
});
