/**
 * Runs the same command lines with the release and with this checkout, as the CLI and as the node.
 * Every pair must give the exit codes and the `--json` keys that the release gives on its own.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { eventually } from "../../support/eventually.ts";
import { tempDirectory } from "../../support/temp-directory.ts";
import {
  current,
  release,
  runCli,
  startNode,
  withinMs,
  type Build,
  type CliResult,
} from "../support/builds.ts";
import { describeCommands, readOutlines } from "./commands.ts";
import { removed, type Surface } from "./compare.ts";
import { describeOutput } from "./json-output.ts";

/**
 * A command line and its exit code. Null means that the code depends on the machine. A step with
 * "repeat" waits for a task, so it is repeated for as long as it is refused with code 5.
 */
type Step = readonly [line: string, code: number | null, repeat?: "repeat"];

/**
 * They run in order on one node, and `DIR` is a scratch directory.
 * No task is changing its state when a step prints it, so the keys do not depend on timing.
 */
const steps: readonly Step[] = [
  ["version --json", 0],
  ["config --json", 0],
  ["validate bash_task --json", 0],
  ["run --wait --json -- false", 1],
  ["submit echo_task --key taken --wait --json", 0],
  ["wait last --json", 0],
  ["show last --json", 0],
  ["logs last --json", 0],
  ["get last DIR/files --json", 0],
  ["export DIR/backup --json", 0],
  ["import DIR/backup --json", 0],
  ["submit bash_task --tags nobody -e DEFAULT_COMMAND=true --json", 0],
  ["why last --json", 0],
  ["edit last --priority 5 --json", 0],
  ["pause last --json", 0],
  ["resume last --json", 0],
  ["ps --all --json", 0],
  ["top --json", 0],
  ["wait last --timeout 100ms", 1],
  ["cancel last --json", 0],
  ["retry last --json", 0],
  ["rm last --json", 0],
  ["worker -d -t gpu --json", 0],
  ["ls types --json", 0],
  ["ls nodes --json", 0],
  ["cordon rabbit --json", 0],
  ["drain rabbit --json", 0],
  ["uncordon rabbit --json", 0],
  ["token --json", 0],
  ["token create --scope read --name ci --json", 0],
  ["doctor --json", null],
  ["show ffffffffffff", 4],
  ["submit no_such_type", 2],
  ["submit echo_task --key taken --priority 1", 5],
  ["ps --token wrong", 5],
  ["secret set PASSWORD --json", 0],
  ["apply DIR/report.toml --json", 0],
  ["secret ls --json", 0],
  ["pool set db 3 --json", 0],
  ["submit report --array 1-2 --name reports --wait --json", 0],
  ["ps --group reports --json", 0],
  ["submit workflow_example --name words --wait --json", 0],
  ["show words", 0],
  ["get words DIR/words --json", 0],
  ["pause type report --json", 0],
  ["pool ls --json", 0],
  ["pool show db", 0],
  ["notify ls --json", 0],
  ["schedule add hello @yearly --type echo_task --json", 0],
  ["schedule edit hello --overlap queue --json", 0],
  ["schedule run hello --wait --json", 0],
  ["schedule pause hello --json", 0],
  ["schedule resume hello --json", 0],
  ["schedule show hello --json", 0],
  ["schedule ls --json", 0],
  ["schedule ls", 0],
  ["schedule next @daily --json", 0],
  ["schedule import DIR/crontab --paused --json", 0],
  ["export --all DIR/everything --json", 0],
  ["import DIR/everything --json", 0],
  ["schedule add hello @daily --type echo_task", 5],
  ["schedule backfill hello --from 2025-01-01 --to 2025-01-02 --json", 0],
  ["schedule rm hello --json", 0],
  ["schedule show hello", 4],
  ["token rotate --json", 0],
  ["whoami --json", 0],
  ["context ls --json", 0],
  ["token create --scope submit --name course --user ada --own --max-priority 0 --json", 0],
  ["token rm course --stop --json", 0],
  ["run --array 1-3 --pack 2 --name packed --wait --json -- echo found", 0],
  ["logs packed --grep found --json", 0],
  ["get packed DIR/packed --json", 0],
  ["ps --mine --json", 0],
  ["ls owners --json", 0],
  ["apply DIR/gated.toml --json", 0],
  ["ls hooks --json", 0],
  ["submit gated --name gated", 0],
  ["approve gated one --json", 0, "repeat"],
  ["reject gated two --json", 0, "repeat"],
  ["schedule add service @always --paused --type echo_task --json", 0],
  ["run --name sleeper -- sleep 600", 0],
  ["signal sleeper CONT --json", 0, "repeat"],
  ["exec sleeper -- true", 0],
  ["recover --dry-run --json", 0],
  ["backup DIR/cluster.backup --json", 0],
  ["restore DIR/cluster.backup", 5],
  ["ls gpus --json", 0],
  ["run --here --detach -t nobody --json -- true", 0],
  ["run --preemptible --oom-policy continue -t nobody --json -- true", 0],
  ["run --gpus 1 --gpu-memory 20GB --gpu-model A100 -t nobody --json -- true", 0],
  ["submit workflow_example --dry-run --json", 0],
  ["ps --group packed --json", 0],
  ["run --follow=false -- true", 2],
  ["ls owners --since 1d --json", 0],
  ["submit DIR/own.toml --wait --json", 0],
  ["schedule show service --toml", 0],
  ["web link --json", 0],
];

const notRun = [
  // It does not end by itself.
  "events",
  // These need a plug-in, or run inside a task.
  "plugin",
  "progress",
  "checkpoint",
  // These need hosts with SSH.
  "add",
  "upgrade",
  "uninstall",
  // It needs a second cluster, so backup.test.ts compares its keys.
  "restore",
];

const files = {
  "report.toml": `command = "true"
secrets = ["PASSWORD"]
concurrency = { pool = "db", limit = 1 }
schedule = [{ when = "@at 2100-01-01T00:00" }]
`,
  // The run is RUNNING before and after each answer, because `one` can never start.
  "gated.toml": `hook = [{ name = "push", verify = "token", secret = "PASSWORD" }]
steps.first = { command = "true" }
steps.one = { command = "true", needs = ["first"], approve = "One?", tags = ["nobody"] }
steps.two = { command = "true", needs = ["first"], approve = "Two?" }
`,
  "own.toml": 'command = "true"\n',
  crontab: "30 2 * * * true\n",
  "node.toml": 'channels.pager = { kind = "task", type = "echo_task" }\n',
};

const runs = new Map<string, Promise<Surface>>();

/** Each pair runs once, because several tests compare with it. */
function keysOf(cli: Build, server: Build): Promise<Surface> {
  const pair = `${cli.version} ${server.version}`;
  const run = runs.get(pair) ?? runSteps(cli, server);
  runs.set(pair, run);
  return run;
}

/** Runs the steps, checks each exit code, and returns the keys. */
async function runSteps(cli: Build, server: Build): Promise<Surface> {
  const directory = await tempDirectory();
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
  const config = ["--config", join(directory, "node.toml")];
  const node = await startNode(server, { args: ["--name", "rabbit", "--slots", "2", ...config] });
  const environment = { BLANKET_URL: node.url, BLANKET_BACKUP_PASSPHRASE: "correct horse" };
  const surface: string[] = [];
  try {
    for (const [line, expected, repeat] of steps) {
      const args = line.split(" ").map((word) => word.replace(/^DIR/, directory));
      const run = () => runCli(cli, args, environment, "hunter2");
      const { code, out, err } = await (repeat ? untilNotRefused(line, run) : run());
      const step = `${cli.version} against ${server.version}: ${line}\n${err}`;
      expect(code, step).toBeOneOf(expected === null ? [0, 1] : [expected]);
      if (!args.includes("--json")) continue;
      expect(out, step).not.toBe("");
      surface.push(...describeOutput(out).map((key) => `${line} ${key}`));
    }
  } finally {
    await node.dispose();
  }
  return surface;
}

function untilNotRefused(line: string, run: () => Promise<CliResult>): Promise<CliResult> {
  const attempt = async () => {
    const result = await run();
    if (result.code === 5) throw new Error(result.err);
    return result;
  };
  return eventually(`blanket ${line} is not refused`, attempt, withinMs);
}

test("the steps cover every command that has --json", () => {
  const { offered } = describeCommands(readOutlines(release));
  const commands = offered.flatMap((line) => /^(.*) --json$/.exec(line)?.[1] ?? []);
  const lines = steps.map(([line]) => line).filter((line) => line.includes(" --json"));
  const isRun = (command: string) => lines.some((line) => line.startsWith(`${command} `));
  expect(commands).toContain("ps");
  expect(commands.filter((command) => !isRun(command) && !notRun.includes(command))).toEqual([]);
});

test("the release gives the expected exit codes, and has keys", async () => {
  expect(await keysOf(release, release)).toContain("show last --json $.attempts[].node: string");
});

test.each([
  ["this version", current, current],
  ["the release's CLI with a node of this version", release, current],
  ["this version's CLI with a node of the release", current, release],
])("exit codes and --json keys of %s", async (_title, cli, server) => {
  expect(removed(await keysOf(release, release), await keysOf(cli, server))).toEqual([]);
});
