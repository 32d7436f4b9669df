import type { Client } from "../../client/client.ts";
import { until } from "../../client/retry.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import type { RemovalPreview } from "../../core/membership/removal.ts";
import { stopLossText } from "../../present/commands.ts";
import { scheduleLossTexts } from "../../present/schedule.ts";
import { changeNodes, nodeChangeFlags, nodesArgument } from "../actions/change-nodes.ts";
import { type PreemptionNews, watchPreemptions } from "../actions/drain-preemptions.ts";
import { evacuate } from "../actions/evacuate.ts";
import { asJson } from "../actions/submit.ts";
import { taskCount } from "../actions/task-ids.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { holdingsNote, pinnedText } from "../present/removal.ts";
import { print, say } from "../terminal/terminal.ts";

/** Counting reads every ended task, and a plain drain must stay quick. */
const countMsMax = 3_000;

export class Drain extends Command {
  static override summary = "Cordon nodes and wait for their running tasks to end.";
  static override description = [
    "Use this before you stop a node for maintenance. Ctrl-C stops the wait, but the node stays cordoned until you run `blanket uncordon`.",
    "Preemptible tasks are stopped without using a retry, and start again on another node. If no other node can run them, they wait.",
    "The runs of @always schedules are cancelled, and restart elsewhere or after `uncordon`. Commands of `exec` and `shell` that are still open are named, but not waited for.",
    "Add --evacuate if the nodes will not return. It also moves their votes, logs, results and uploads to the other nodes, and waits until they are safe to remove. The move continues after Ctrl-C; repeat the command to wait again, or run `blanket uncordon` to cancel it.",
  ].join("\n\n");
  static override examples = ["blanket drain otter", "blanket drain otter badger --evacuate"];
  static override args = { node: nodesArgument };
  static override flags = oclifFlags({
    evacuate: { kind: "switch", summary: "Also move everything off the nodes, for their removal." },
    ...nodeChangeFlags,
  });

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Drain);
    const news = await watchPreemptions(connect(flags), args.node);
    if (flags.evacuate) {
      for (const node of await evacuate(connect(flags), args.node, news)) {
        const loss = await stopLoss(connect(flags), node);
        const line = `${node.name} is safe to remove: stop it, then run \`blanket rm node ${node.name}\`\n`;
        await print(flags.json ? asJson(node) : line);
        if (loss !== undefined) say(`warning: ${node.name} is idle, but ${loss}.`);
        await reportLeftBehind(connect(flags), node);
      }
      return;
    }
    // All at once, so that no task moves to the next of them. Errors are reported in turn below.
    const drains = new Map(args.node.map((given) => [given, connect(flags).drainNode(given)]));
    await Promise.allSettled(drains.values());
    const losses = new Map<string, string | undefined>();
    await changeNodes(
      args.node,
      flags,
      async (client, given) => {
        const node = await (drains.get(given) ?? client.drainNode(given));
        await untilIdle(client, node, news);
        await reportHoldings(client, node);
        const loss = await stopLoss(client, node);
        losses.set(node.id, loss);
        if (flags.json && loss !== undefined) say(`warning: ${drainedText(node, loss)}.`);
        return node;
      },
      (node) => drainedText(node, losses.get(node.id)),
    );
  }
}

function drainedText({ name }: NodeView, loss: string | undefined): string {
  return loss === undefined
    ? `${name} is drained and can be stopped`
    : `${name} is drained, but ${loss}`;
}

/** A forgotten shell may stay open for weeks, so a drain names it and does not wait for it. */
async function stopLoss(client: Client, { id }: NodeView) {
  return stopLossText(await client.commandsOnNode(id), Date.now());
}

async function reportHoldings(client: Client, { id, name }: NodeView): Promise<void> {
  const signal = AbortSignal.timeout(countMsMax);
  const preview = await client.previewRemoval([id], signal).catch(() => "uncounted" as const);
  const note = holdingsNote(name, preview);
  if (note !== undefined) say(note);
  if (typeof preview === "object") reportSchedules(name, preview);
}

function reportSchedules(name: string, preview: RemovalPreview): void {
  for (const loss of scheduleLossTexts(preview))
    say(`warning: without ${name}, ${loss}; add it to another node.`);
}

/** Only their owner can decide where such tasks and schedules should run instead. */
async function reportLeftBehind(client: Client, { id, name }: NodeView): Promise<void> {
  const preview = await client.previewRemoval([id]);
  reportSchedules(name, preview);
  const { pinned } = preview;
  if (pinned === 0) return;
  say(
    `warning: ${pinnedText(pinned)} can run only on ${name}; find them with \`blanket ps --requiredTags node:${name}\` and \`blanket schedule ls\`, and change their tags.`,
  );
}

async function untilIdle(client: Client, node: NodeView, news: PreemptionNews): Promise<void> {
  const { name } = node;
  let told: number | undefined;
  await until(async () => {
    const running = await countRunning(client, name);
    for (const line of await news(node)) say(line);
    if (running > 0 && running !== told) say(`${name} is still running ${taskCount(running)}`);
    if (running > 0 && told === undefined)
      say(
        `this waits as long as tasks run; to see them, run \`blanket ps --node ${name} -s active\``,
      );
    told = running;
    return running === 0;
  });
}

/**
 * Checks both sources: an unreachable node lists no workers, and the node that we call may not know
 * about the newest task yet.
 */
async function countRunning(client: Client, name: string): Promise<number> {
  const [known, workers] = await Promise.all([
    client.countTasks({ node: name, states: ["CLAIMED", "RUNNING", "HELD"] }),
    client.workers(),
  ]);
  return Math.max(known, workers.filter(({ node, task }) => node === name && task !== null).length);
}
