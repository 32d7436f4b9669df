/**
 * Prometheus's own linter accepts the metrics. The shipped alert rules and dashboard are valid,
 * and use only metrics that a real node exports.
 *
 * @module-tag smoke
 */
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { joinTestCluster } from "../../support/cluster.ts";
import { eventually } from "../../support/eventually.ts";
import { checkout } from "../../support/fault-tree.ts";
import { hookTable } from "../../support/hooks.ts";
import { needs } from "../../support/needs.ts";
import { startTestNode } from "../../support/node.ts";
import { writeNvidiaSmi } from "../../support/nvidia-smi.ts";
import { tempDirectory } from "../../support/temp-directory.ts";
import { testTool } from "../../support/test-tools.ts";

needs("python3");

const rulesPath = join(checkout, "monitoring/prometheus-alerts.yml");
const casesPath = join(checkout, "test/e2e/http/alert-cases.yml");
const rules = readFileSync(rulesPath, "utf8");
const dashboard = readFileSync(join(checkout, "monitoring/grafana-dashboard.json"), "utf8");

function matches(text: string, pattern: RegExp): readonly string[] {
  return [...new Set(text.match(pattern))];
}

async function expectAccepted(...args: readonly string[]): Promise<void> {
  const promtool = join(await testTool("promtool"), "promtool");
  const { status, stdout, stderr } = spawnSync(promtool, args, { encoding: "utf8" });
  expect(status, stdout + stderr).toBe(0);
}

test("every alert rule is valid, tested and documented", { timeout: 300_000 }, async () => {
  await expectAccepted("check", "rules", rulesPath);
  await expectAccepted("test", "rules", casesPath);
  const alertsIn = (text: string) => matches(text, /\bBlanket[A-Z]\w+/g);
  for (const path of [casesPath, join(checkout, "docs/monitoring.md")]) {
    expect(alertsIn(readFileSync(path, "utf8"))).toEqual(alertsIn(rules));
  }
});

test("the dashboard's queries are valid PromQL", { timeout: 300_000 }, async () => {
  const { panels } = JSON.parse(dashboard) as { panels: { targets?: { expr: string }[] }[] };
  const queries = panels
    .flatMap(({ targets = [] }) => targets)
    .map(({ expr }, index) => ({
      record: `query${index}`,
      expr: expr.replaceAll("$__rate_interval", "1m"),
    }));
  expect(queries.length).toBeGreaterThan(0);
  // JSON is YAML, so the queries can be checked as recording rules.
  const path = join(await tempDirectory(), "queries.yml");
  writeFileSync(path, JSON.stringify({ groups: [{ name: "dashboard", rules: queries }] }));
  await expectAccepted("check", "rules", path);
});

test(
  "a node exports every metric that they use, and promtool accepts them all",
  { timeout: 300_000 },
  async () => {
    const promtool = join(await testTool("promtool"), "promtool");
    const check = (input: string) =>
      spawnSync(promtool, ["check", "metrics"], { input, encoding: "utf8" });
    const accepted = { status: 0, stdout: "", stderr: "" };
    const config = join(await tempDirectory(), "blanket.toml");
    const plugin = JSON.stringify(["python3", resolve("docs/examples/plugins/local_driver.py")]);
    writeFileSync(
      config,
      `[channels.ops]\nkind = "task"\ntype = "echo_task"\n[plugins.demo]\nkind = "driver"\ncommand = ${plugin}\n`,
    );
    const bin = await tempDirectory();
    writeNvidiaSmi(bin, { cards: [{}] });
    const environment = { PATH: `${bin}:${process.env["PATH"]}` };
    const node = await startTestNode({ args: ["--config", config], environment });
    onTestFinished(() => node.dispose());
    const scrape = async () => (await node.request("GET", "/metrics")).text();

    const alone = await scrape();
    expect(check(alone)).toMatchObject(accepted);
    expect(alone).toContain("# TYPE process_cpu_seconds_total counter");
    expect(alone).toMatch(/^blanket_slots \d+$/m);

    await node.request("PUT", "/task_type/job", { toml: `command = "true"${hookTable()}` });
    await node.request("POST", "/hook/push", {});
    const peer = await joinTestCluster(node, { name: "otter" });
    onTestFinished(() => peer.dispose());
    await node.reaches((await node.submit({ type: "echo_task" })).id, "SUCCESS");
    await node.request("POST", "/task/", {});
    await node.request("PUT", "/pool/db/limit", { limit: 2 });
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
    expect(check(complete)).toMatchObject(accepted);

    const exported = matches(complete, /^\w+/gm);
    for (const text of [rules, dashboard]) {
      const used = matches(text, /\b(?:blanket|process|nodejs)_\w+/g);
      expect(used.length).toBeGreaterThan(10);
      expect(used.filter((name) => !exported.includes(name))).toEqual([]);
    }
  },
);
