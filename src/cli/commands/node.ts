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
  static override summary = "Run this machine's node in the foreground; so does bare `blanket`.";
  static override description = [
    "It needs no file and no flag. Flags beat the environment, which beats the file, which beats the defaults; `blanket config` shows what holds and who said so, and docs/config.md has all keys.",
    "--join takes the word that `blanket token` prints on a member, @FILE, - for stdin, or the address of a member, as HOST:PORT or a multiaddr: then the secret, 64 hexadecimal digits, comes from --secret-file, $BLANKET_SECRET or the file. A token that is an argument is hidden from `ps` as soon as the command runs, but stays in the shell's history: a file is better. The data directory keeps the cluster: later starts need no flag. One that holds tasks of another cluster stays there, with exit 5 and the choices. docs/clusters.md#create-a-cluster shows more.",
    "Ctrl-C or SIGTERM stops the node in order, and says how many tasks go on running; a second one does not wait. A port or data directory that is taken ends it with exit 2 and a command for a second node. So does the name of a node that is there, when this one joins its cluster. A cluster has at most 128 members; the next one ends with exit 5.",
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

/** The first signal stops the node in order, a second one does not wait for that. */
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
