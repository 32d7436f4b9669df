import { rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { startCountingProxy } from "../../../test/support/counting-proxy.ts";
import type { TestNode } from "../../../test/support/node.ts";
import { testTool } from "../../../test/support/test-tools.ts";
import { inDirectory, launcher, launcherOf } from "../bench-node.ts";
import { withCluster } from "../cluster/with-cluster.ts";
import { run } from "../command.ts";
import type { BenchContext, Figure, Row } from "../figure.ts";
import { exactCpuMs } from "../process-facts.ts";
import { median } from "../statistics.ts";
import { runToSuccess } from "./requests.ts";

const pythonPackage = fileURLToPath(new URL("../../../clients/python/src", import.meta.url));
const roundTripMembers = 300;

export const readResults: Figure = {
  id: "read-results",
  title: "Reading the files and logs of an array on three nodes",
  async measure(context) {
    const { quick, sizes = quick ? [1_000] : [1_000, 10_000] } = context;
    const rows: Row[] = [];
    for (const size of sizes) {
      context.say(`an array of ${size} members`);
      rows.push(...(await withArray(size, undefined, (array) => againstTools(array, size, quick))));
    }
    rows.push(...(await againstBuild(context)));
    return [...rows, ...(await withArray(roundTripMembers, undefined, roundTrips))];
  },
};

interface Sweep {
  readonly nodes: readonly TestNode[];
  readonly url: string;
  readonly id: string;
  /** A path at which nothing is. */
  readonly out: string;
}

/** Each member prints one line. */
function withArray<T>(
  size: number,
  checkout: string | undefined,
  act: (sweep: Sweep) => Promise<T>,
): Promise<T> {
  async function withNodes(nodes: readonly TestNode[], directory: string): Promise<T> {
    const url = nodes[0]?.url ?? "";
    const environment = { DEFAULT_COMMAND: 'echo "$BLANKET_ITEM"' };
    const array = { range: `1-${size}` };
    const { id } = await runToSuccess(url, { type: "bash_task", environment, array });
    return act({ nodes, url, id, out: join(directory, "out") });
  }
  return inDirectory((directory) =>
    withCluster(3, 4, (nodes) => withNodes(nodes, directory), checkout),
  );
}

/** The CPU time that a command and the nodes take together. */
async function cpuMsOf({ nodes, out }: Sweep, command: readonly string[]): Promise<number> {
  const ofNodes = () => nodes.reduce((sum, node) => sum + exactCpuMs(node.process.pid ?? 0), 0);
  // The record of downloads must not go into the home directory.
  const env = { ...process.env, XDG_STATE_HOME: `${out}.state` };
  const script = 'TIMEFORMAT="%3U %3S"; { time "$@" >/dev/null 2>&3; } 3>&2 2>&1';
  const before = ofNodes();
  const times = await run("bash", ["-c", script, "bash", ...command], { env });
  const nodesMs = ofNodes() - before;
  const [user = 0, system = 0] = times.replaceAll(",", ".").split(" ").map(Number);
  rmSync(out, { recursive: true, force: true });
  return (user + system) * 1_000 + nodesMs;
}

async function againstTools(sweep: Sweep, size: number, quick: boolean): Promise<readonly Row[]> {
  const { nodes, url, id, out } = sweep;
  /** The two take turns, because the speed of a shared machine drifts within seconds. */
  async function inPairs(what: string, own: string[], tool: string[], atMost: number) {
    const [ownMs, toolMs]: [number[], number[]] = [[], []];
    for (let pair = 0; pair < (quick ? 3 : 9); pair += 1) {
      ownMs.push(await cpuMsOf(sweep, [launcher, ...own, "-u", url]));
      toolMs.push(await cpuMsOf({ ...sweep, nodes: [] }, tool));
    }
    const members = `${size.toLocaleString("en")} members`;
    return ratio(`${what}, ${members}`, median(ownMs), median(toolMs), atMost);
  }
  const results = nodes.map(({ dataDirectory }) => join(dataDirectory, "results"));
  const untar = 'mkdir "$0"; for each; do tar -C "$each" -c . | tar -C "$0" -x; done';
  const grep = ["grep", "-r", "1", ...results];
  return [
    await inPairs("get : tar", ["get", id, out], ["sh", "-c", untar, out, ...results], 8),
    await inPairs("logs --grep : grep -r", ["logs", id, "--grep", "1"], grep, 12),
  ];
}

function ratio(what: string, ms: number, otherMs: number, atMost: number): Row {
  const note = `${Math.round(ms)} ms : ${Math.round(otherMs)} ms`;
  return { what: `CPU time of ${what}`, value: ms / otherMs, unit: "×", budget: { atMost }, note };
}

/** The budget is for a build that asks for each task separately, and whose backup has results. */
async function againstBuild({ quick, against }: BenchContext): Promise<readonly Row[]> {
  const size = quick ? 500 : 5_500;
  const measure = (checkout: string | undefined) =>
    withArray(size, checkout, async (sweep) => {
      const cost = (command: string) =>
        cpuMsOf(sweep, [launcherOf(checkout), command, sweep.out, "-u", sweep.url]);
      return { export: await cost("export"), backup: await cost("backup") };
    });
  const own = await measure(undefined);
  const other = against === undefined ? undefined : await measure(against);
  return (["export", "backup"] as const).map((command) => {
    const what = `${command} of ${size.toLocaleString("en")} tasks`;
    if (other) return ratio(`${what} : the other build`, own[command], other[command], 0.4);
    return { what: `CPU time of ${what}`, value: own[command], unit: "ms" };
  });
}

async function roundTrips({ url, id, out }: Sweep): Promise<readonly Row[]> {
  using proxy = await startCountingProxy(url);
  const download =
    "import sys, blanket_client as b; b.Client().task(sys.argv[1]).download(sys.argv[2])";
  // That environment has the package's dependencies.
  const python = join(await testTool("pytest"), "bin/python");
  const commands = {
    logs: [launcher, "logs", id],
    export: [launcher, "export", out],
    "Python's download": [python, "-c", download, id, `${out}.python`],
  };
  const env = {
    ...process.env,
    BLANKET_URL: proxy.url,
    PYTHONPATH: pythonPackage,
    XDG_STATE_HOME: `${out}.state`,
  };
  const rows: Row[] = [];
  for (const [name, [program = "", ...args]] of Object.entries(commands)) {
    await run(program, args, { env });
    const what = `round trips of ${name}, ${roundTripMembers} members`;
    rows.push({ what, value: proxy.take().length, unit: "", budget: { atMost: 20 } });
  }
  return rows;
}
