import { execFile } from "node:child_process";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

import { inDirectory, withNode } from "../bench-node.ts";
import type { Figure } from "../figure.ts";
import { oneNode, withOneNode } from "./blanket.ts";
import { notInstalled } from "./compare.ts";
import { withRedis, withService } from "./service.ts";
import { versionOf } from "./shell-tools.ts";
import { cacheDirectory, expectCount, type Round, type Tool, type Workload } from "./tool.ts";

const python = join(cacheDirectory, "python/bin/python");

/** The package on PyPI has no `hq` program. It embeds the server and the worker instead. */
export const hyperQueue: Tool = {
  name: "HyperQueue",
  durability: "queue and outcomes in memory only (no journal)",
  version: () => packageVersion("hyperqueue"),
  use: (workload, act) =>
    inDirectory((directory) => withClient("run_hyperqueue.py", [], directory, workload, act)),
};

/** One worker with its default pool of processes. Redis is the broker and keeps the results. */
export const celery: Tool = {
  name: "Celery",
  durability: "Redis syncs every write (`appendfsync always`)",
  version() {
    const [own, redis] = [packageVersion("celery"), versionOf("redis-server", "--version")];
    return own === undefined || redis === undefined ? undefined : `${own} on Redis ${redis}`;
  },
  use: (workload, act) =>
    inDirectory((directory) =>
      withRedis(directory, (port) =>
        withClient("run_celery.py", [`${port}`], directory, workload, act),
      ),
    ),
};

/** For this tool and the next, the workload's command is the seconds of CPU time for each call. */
export const pythonExecutor: Tool = {
  ...oneNode,
  name: "Executor.map",
  use: (workload, act) =>
    withOneNode(workload, (url) =>
      inDirectory((directory) => withClient("run_executor.py", [url], directory, workload, act)),
    ),
};

export const processPool: Tool = {
  name: "ProcessPoolExecutor",
  durability: "records nothing",
  version: () => packageVersion("cloudpickle") && versionOf(python, "--version"),
  use: (workload, act) =>
    inDirectory((directory) => withClient("run_executor.py", [], directory, workload, act)),
};

/** It has the id of the comparison of these two tools, so that `--only python` runs both. */
export const sharedMap: Figure = {
  id: "python",
  title: "A Python map whose items share 100 MB, two at a time",
  lacking: () => (processPool.version() === undefined ? notInstalled : undefined),
  async measure({ quick }) {
    const items = quick ? 20 : 200;
    const script = fileURLToPath(new URL("run_shared_map.py", import.meta.url));
    const { stdout } = await withNode(2, ({ url }) =>
      promisify(execFile)(python, [script, url, `${items}`, "100000000"]),
    );
    const cost: { seconds: number; sentBytes: number; writtenBytes: number } = JSON.parse(stdout);
    return [
      {
        what: "sent",
        value: cost.sentBytes / 1e6,
        unit: "MB",
        budget: { atMost: 110 },
        note: "all packets, with the responses",
      },
      {
        what: "written on the client",
        value: cost.writtenBytes / 1e6,
        unit: "MB",
        budget: { atMost: 250 },
      },
      { what: `time for ${items} items`, value: cost.seconds, unit: "s" },
    ];
  },
};

function packageVersion(name: string): string | undefined {
  return versionOf(python, "-c", `import importlib.metadata as m; print(m.version("${name}"))`);
}

/** The script reads a number of tasks from each line, runs them, and answers in JSON. */
function withClient<T>(
  script: string,
  args: readonly string[],
  directory: string,
  { command, slots, outputBytes }: Workload,
  act: (round: Round) => Promise<T>,
): Promise<T> {
  const path = fileURLToPath(new URL(script, import.meta.url));
  const argv = [python, "-u", path, command, `${slots}`, ...args] as const;
  return withService({ argv, directory, ready: /^ready$/ }, (ask) =>
    act(async (tasks) => {
      const answer: { ms: number; bytes: number } = JSON.parse(await ask(`${tasks}`));
      expectCount(`bytes of output from ${script}`, answer.bytes, tasks * outputBytes);
      return answer.ms;
    }),
  );
}
