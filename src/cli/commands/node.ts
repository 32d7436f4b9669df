import { flushCompileCache } from "node:module";

import type { RunningNode, TemporaryNode } from "../../contract/config/config.ts";
import { Command } from "../command.ts";
import { nodeFlags, readNodeFlags } from "../flags/node-flags.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { readTemporaryFlags, temporaryFlags } from "../flags/temporary-flags.ts";
import { assertHasNode, assertLinux } from "../install/node-support.ts";
import { renderFarewell, renderGreeting } from "../present/greeting.ts";
import { exitAfterCrash } from "../terminal/crash.ts";
import { openErrorFile } from "../terminal/error-file.ts";
import { isUnderNohup } from "../terminal/hangup.ts";
import { reportFailure } from "../terminal/report-failure.ts";
import { readScreen } from "../terminal/screen.ts";
import { onStopSignals, type StopSignal } from "../terminal/stop-signals.ts";
import { interruptedExitCode, say } from "../terminal/terminal.ts";

/** Reports the error that ends the node, and returns the exit code. */
type Report = (error: unknown) => number;

export class Node extends Command {
  static override summary = "Start a node in the foreground.";
  static override description = [
    "`blanket` without a command does the same. No configuration is required. Flags override environment variables, which override the config file. Run `blanket config` to see the result, and see docs/config.md for all settings.",
    "To join a cluster, run `blanket token` on a member and pass the token to --join. Prefer @FILE or - (stdin): a token on the command line is hidden from the process list after startup, but it stays in your shell history. The node remembers its cluster, so later starts do not need --join. See docs/clusters.md#create-a-cluster.",
    "--join also accepts a member's address, as HOST:PORT or a multiaddr. In that case, provide the cluster secret (64 hex digits) with --secret-file, $BLANKET_SECRET or the config file.",
    "Ctrl-C, SIGTERM or SIGHUP shuts the node down gracefully. Its tasks keep running unless you pass --stop-tasks. A second Ctrl-C or SIGTERM exits immediately. Under nohup, the node ignores SIGHUP.",
    "With --temporary, the node only lends its slots to a cluster, and leaves by itself. It uses free ports and a new data directory, which it removes. See docs/clusters.md#temporary-nodes.",
    "The node exits with code 2 if its port or data directory is in use, if that directory belongs to another machine, or if a live member of the cluster has the same name. It exits with code 5 if its data directory holds tasks from another cluster, if it was removed from its cluster, or if the cluster already has 512 members. If its disk is full, it exits with code 1.",
  ].join("\n\n");
  static override examples = [
    "blanket node",
    "blanket node -n 2 -t gpu",
    "blanket node --join @join.token",
    "blanket node --http 8783 --listen 0.0.0.0:8784 --data ~/blanket-2 --name second",
  ];
  static override flags = oclifFlags({
    ...nodeFlags,
    rejoin: {
      kind: "text",
      value: "CODE",
      summary: "Join again after a removal, with the code that the node printed. It works once.",
    },
    ...temporaryFlags,
  });
  static override usualFlags = {
    Node: ["name", "slots", "tags", "data", "config"],
    Network: ["http", "listen", "join"],
  };

  async run(): Promise<void> {
    const keepError = openErrorFile();
    process.on("uncaughtException", exitAfterCrash);
    try {
      await this.start((error) => {
        keepError(error);
        return reportFailure(error);
      });
    } catch (error) {
      keepError(error);
      throw error;
    }
  }

  private async start(report: Report): Promise<void> {
    const { flags } = await this.parse(Node);
    assertLinux();
    assertHasNode(this.id);
    forgetMallocSetting();
    const given = await readNodeFlags(flags);
    const temporary = readTemporaryFlags(flags);
    const { startNode } = await import("../../node/start.ts");
    const { rejoin } = flags;
    const node = await startNode({ flags: given, temporary, rejoin, environment: process.env });
    if (node.temporary === undefined) supervise(node, report);
    else superviseTemporary(node.temporary, report);
    const { HOME } = process.env;
    process.stdout.write(renderGreeting(node.greeting, readScreen(process.env), HOME));
    // Otherwise Node.js holds the cache in memory until the process exits.
    flushCompileCache();
  }
}

/** bin/blanket sets this value for the node only, so tasks and plug-ins must not inherit it. */
function forgetMallocSetting(): void {
  const { env } = process;
  if (env["MALLOC_MMAP_THRESHOLD_"] === "131072") delete env["MALLOC_MMAP_THRESHOLD_"];
}

function supervise(node: RunningNode, report: Report): void {
  stopOnSignals(() => {
    say(renderFarewell(node.runningTasks(), node.stopsTasks));
    node.stop().then(
      () => process.exit(0),
      (error: unknown) => process.exit(report(error)),
    );
  });
  void node.over.then(async (reason) => {
    const code = report(reason);
    await node.stop();
    process.exit(code);
  });
}

function superviseTemporary({ terminate, ended }: TemporaryNode, report: Report): void {
  // A batch system and the job's script may each send TERM, so only Ctrl-C can hurry the node.
  process.on("SIGTERM", terminate);
  stopOnSignals(terminate, ["SIGINT"]);
  ended.then(say).then(
    () => process.exit(0),
    (error: unknown) => process.exit(report(error)),
  );
}

/** The first signal starts a graceful shutdown. The second exits immediately. */
function stopOnSignals(
  stop: () => void,
  signals: readonly StopSignal[] = ["SIGINT", "SIGTERM"],
): void {
  const hangup = isUnderNohup() ? [] : (["SIGHUP"] as const);
  onStopSignals([...signals, ...hangup], stop, (signal) => {
    // A closing terminal and its shell each send SIGHUP, so a repeat is not a request to hurry.
    if (signal !== "SIGHUP") process.exit(signal === "SIGINT" ? interruptedExitCode : 143);
  });
}
