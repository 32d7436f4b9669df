import { randomBytes } from "node:crypto";
import { mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { removeLockedTree } from "../../archive/locked-tree.ts";
import { Command } from "../command.ts";
import { startDevNode, untilReady, type DevNode } from "../dev/dev-node.ts";
import { endProcesses } from "../dev/end-processes.ts";
import { findFreePorts, type NodePorts } from "../dev/free-ports.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { readWholeNumber } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { assertHasNode, assertLinux } from "../install/node-support.ts";
import { renderDevCluster } from "../present/dev-cluster.ts";
import { onStopSignals } from "../terminal/stop-signals.ts";
import { say } from "../terminal/terminal.ts";
import { installWeb } from "../web/install-web.ts";

/** Each node is a process that uses at least 100 MB. */
const nodesMax = 16;
/** Time allowed for a graceful shutdown before the remaining processes are killed. */
const graceMs = 15_000;

export class Dev extends Command {
  static override summary = "Run a temporary cluster on this machine.";
  static override description =
    "Each node is a separate `blanket node` process, and serves the web UI. Ctrl-C or SIGTERM stops the nodes and their tasks and deletes all their data. Press Ctrl-C again to skip waiting for the tasks.";
  static override examples = ["blanket dev", "blanket dev 5", "blanket dev 3 --demo"];
  static override args = {
    nodes: wordArgument({ description: "Number of nodes, up to 16. Default: 3." }),
  };
  static override flags = oclifFlags({
    demo: {
      kind: "switch",
      summary: "Run sample work: a sweep, a workflow, schedules and some failures.",
    },
    verbose: { kind: "switch", summary: "Also print each node's banner and log." },
  });

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Dev);
    const count = readWholeNumber("NODES", args.nodes ?? "3", 1, nodesMax);
    assertLinux();
    assertHasNode(this.id);
    const requests = listenForStop();
    const directory = await mkdtemp(join(tmpdir(), "blanket-dev-"));
    const options = { directory, isDemo: flags.demo, isVerbose: flags.verbose };
    try {
      await serve(await findFreePorts(count), options, requests);
    } finally {
      await endProcesses(directory);
      await removeLockedTree(directory);
    }
  }
}

interface StopRequests {
  readonly asked: Promise<void>;
  /** Resolves on the second stop signal. */
  readonly hurried: Promise<void>;
}

/** Anything that ends this command must also stop the cluster, including a closed output pipe. */
function listenForStop(): StopRequests {
  const asked = Promise.withResolvers<void>();
  const hurried = Promise.withResolvers<void>();
  onStopSignals(["SIGINT", "SIGTERM", "SIGHUP"], asked.resolve, () => hurried.resolve());
  for (const stream of [process.stdout, process.stderr]) {
    stream.removeAllListeners("error");
    stream.on("error", () => asked.resolve());
  }
  return { asked: asked.promise, hurried: hurried.promise };
}

interface DevOptions {
  readonly directory: string;
  readonly isDemo: boolean;
  readonly isVerbose: boolean;
}

/** Resolves when the nodes have exited or were stopped. @throws NODE_UNREACHABLE */
async function serve(
  ports: readonly NodePorts[],
  options: DevOptions,
  { asked, hurried }: StopRequests,
): Promise<void> {
  const { directory, isDemo } = options;
  await Promise.all(ports.map((_, index) => installWeb(join(directory, nodeName(index)))));
  const nodes = startNodes(ports, options);
  const ended = Promise.all(nodes.map((node) => node.ended));
  let isStopping = false;
  void asked.then(() => (isStopping = true));
  await Promise.race([asked, Promise.all(nodes.map(untilReady))]);
  if (isDemo && !isStopping) {
    const { startDemo } = await import("../dev/demo.ts");
    await Promise.race([asked, startDemo(nodes[0]?.url ?? "")]);
  }
  if (!isStopping) {
    process.stdout.write(renderDevCluster(nodes, directory));
    for (const { name, ended: end } of nodes) {
      void end.then((how) => isStopping || say(`${name} exited (${how})`));
    }
    await Promise.race([asked, ended]);
  }
  for (const node of nodes) node.stop();
  await Promise.race([ended, hurried, sleep(graceMs, undefined, { ref: false })]);
}

function nodeName(index: number): string {
  return `dev-${index + 1}`;
}

/** The nodes form one cluster from the start: they share a secret and join the first node. */
function startNodes(
  ports: readonly NodePorts[],
  { directory, isDemo, isVerbose }: DevOptions,
): readonly DevNode[] {
  const secret = randomBytes(32).toString("hex");
  return ports.map(({ http, peers }, index) => {
    const name = nodeName(index);
    const settings = {
      // Ignore any config file, since it belongs to the user's real node.
      BLANKET_CONFIG: "/dev/null",
      BLANKET_NAME: name,
      BLANKET_DATA: join(directory, name),
      BLANKET_LISTEN: `127.0.0.1:${peers}`,
      BLANKET_JOIN: index === 0 ? "" : `127.0.0.1:${ports[0]?.peers}`,
      BLANKET_SECRET: secret,
      // The sample tasks mostly sleep.
      BLANKET_SLOTS: isDemo ? "4" : "2",
      BLANKET_STOP_TASKS: "1",
    };
    return startDevNode(http, settings, isVerbose);
  });
}
