import { randomBytes } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { Command } from "@oclif/core/command";

import { startDevNode, untilReady, type DevNode } from "../dev/dev-node.ts";
import { endProcesses } from "../dev/end-processes.ts";
import { findFreePorts, type NodePorts } from "../dev/free-ports.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { readWholeNumber } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { renderDevCluster } from "../present/dev-cluster.ts";
import { onStopSignals } from "../terminal/stop-signals.ts";
import { say } from "../terminal/terminal.ts";

/** Each is a process of 100 MB and more. */
const nodesMax = 16;
/** Time for tasks to end as they like; then they are ended. */
const graceMs = 15_000;

export class Dev extends Command {
  static override summary = "Run a throw-away cluster on this machine, to try things out.";
  static override description =
    "Each of its nodes is a real `blanket node`. Ctrl-C, or a polite kill, ends them with their tasks and removes the directory with all their data; a second Ctrl-C does not wait for tasks.";
  static override examples = ["blanket dev", "blanket dev 5"];
  static override args = {
    nodes: wordArgument({ description: "How many nodes; default 3." }),
  };
  static override flags = oclifFlags({});

  async run(): Promise<void> {
    const { args } = await this.parse(Dev);
    const count = readWholeNumber("NODES", args.nodes ?? "3", 1, nodesMax);
    const requests = listenForStop();
    const directory = await mkdtemp(join(tmpdir(), "blanket-dev-"));
    try {
      await serve(await findFreePorts(count), directory, requests);
    } finally {
      await endProcesses(directory);
      await rm(directory, { recursive: true, force: true, maxRetries: 5 });
    }
  }
}

interface StopRequests {
  readonly asked: Promise<void>;
  /** Asked a second time. */
  readonly hurried: Promise<void>;
}

/** Whatever ends this command ends the cluster too, a reader that goes away included. */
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

/** Until the nodes have ended, by themselves or asked. @throws NODE_UNREACHABLE */
async function serve(
  ports: readonly NodePorts[],
  directory: string,
  { asked, hurried }: StopRequests,
): Promise<void> {
  const nodes = startNodes(ports, directory);
  const ended = Promise.all(nodes.map((node) => node.ended));
  let isStopping = false;
  void asked.then(() => (isStopping = true));
  await Promise.race([asked, Promise.all(nodes.map(untilReady))]);
  if (!isStopping) {
    process.stdout.write(renderDevCluster(nodes, directory));
    for (const { name, ended: end } of nodes) {
      void end.then((how) => isStopping || say(`${name} has ended (${how})`));
    }
    await Promise.race([asked, ended]);
  }
  for (const node of nodes) node.stop();
  await Promise.race([ended, hurried, sleep(graceMs, undefined, { ref: false })]);
}

/** All in one cluster from their start: they know its secret and the first one's address. */
function startNodes(ports: readonly NodePorts[], directory: string): readonly DevNode[] {
  const secret = randomBytes(32).toString("hex");
  return ports.map(({ http, peers }, index) => {
    const name = `dev-${index + 1}`;
    return startDevNode(http, {
      // A file that is found would be that of a node that stays.
      BLANKET_CONFIG: "/dev/null",
      BLANKET_NAME: name,
      BLANKET_DATA: join(directory, name),
      BLANKET_LISTEN: `127.0.0.1:${peers}`,
      BLANKET_JOIN: index === 0 ? "" : `127.0.0.1:${ports[0]?.peers}`,
      BLANKET_SECRET: secret,
      BLANKET_SLOTS: "2",
      BLANKET_STOP_TASKS: "1",
    });
  });
}
