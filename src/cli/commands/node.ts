import { Command } from "@oclif/core/command";

import type { RunningNode } from "../../contract/config/config.ts";
import { nodeFlags, readNodeFlags } from "../flags/node-flags.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { renderFarewell, renderGreeting } from "../present/greeting.ts";
import { reportFailure } from "../terminal/report-failure.ts";
import { readScreen } from "../terminal/screen.ts";
import { onStopSignals } from "../terminal/stop-signals.ts";
import { outliveReaders, say } from "../terminal/terminal.ts";

export class Node extends Command {
  static override summary = "Start a node in the foreground.";
  static override description = [
    "`blanket` without a command does the same. No configuration is required. Flags override environment variables, which override the config file. Run `blanket config` to see the result, and see docs/config.md for all settings.",
    "To join a cluster, run `blanket token` on a member and pass the token to --join. Prefer @FILE or - (stdin): a token on the command line is hidden from the process list after startup, but it stays in your shell history. The node remembers its cluster, so later starts do not need --join. See docs/clusters.md#create-a-cluster.",
    "--join also accepts a member's address, as HOST:PORT or a multiaddr. In that case, provide the cluster secret (64 hex digits) with --secret-file, $BLANKET_SECRET or the config file.",
    "Ctrl-C or SIGTERM shuts the node down gracefully. Its tasks keep running unless you pass --stop-tasks. A second signal exits immediately.",
    "The node exits with code 2 if its port or data directory is in use, or if a live member of the cluster has the same name. It exits with code 5 if its data directory holds tasks from another cluster, or if the cluster already has 128 members.",
  ].join("\n\n");
  static override examples = [
    "blanket node",
    "blanket node -n 2 -t gpu",
    "blanket node --join @join.token",
    "blanket node --http 8783 --listen 0.0.0.0:8784 --data ~/blanket-2 --name second",
  ];
  static override flags = oclifFlags(nodeFlags);

  async run(): Promise<void> {
    const { flags } = await this.parse(Node);
    const given = await readNodeFlags(flags);
    const { startNode } = await import("../../node/start.ts");
    outliveReaders();
    const node = await startNode({ flags: given, environment: process.env });
    stopOnSignals(node);
    void node.over.then(async (reason) => {
      const code = reportFailure(reason);
      await node.stop();
      process.exit(code);
    });
    const { HOME } = process.env;
    process.stdout.write(renderGreeting(node.greeting, readScreen(process.env), HOME));
  }
}

/** The first signal starts a graceful shutdown. The second exits immediately. */
function stopOnSignals(node: RunningNode): void {
  const stop = () => {
    say(renderFarewell(node.runningTasks(), node.stopsTasks));
    node.stop().then(
      () => process.exit(0),
      (error: unknown) => process.exit(reportFailure(error)),
    );
  };
  onStopSignals(["SIGINT", "SIGTERM"], stop, (signal) =>
    process.exit(signal === "SIGINT" ? 130 : 143),
  );
}
