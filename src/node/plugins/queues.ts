import type { NodeConfig } from "../../contract/config/config.ts";
import type { ChannelConfig } from "../../core/notify/channel.ts";
import { queueChannel, type QueueOutcome } from "../../core/plugin/queue.ts";
import type { Feeder } from "../../plugins/queue/feeder.ts";
import type { Control } from "../../ports/control/control.ts";
import type { Log } from "../../ports/log.ts";
import type { Plugins } from "../plugins.ts";

/** The queue plug-ins. The engine needs `publish` before they can be started. */
export interface Queues {
  /** One for each queue that publishes outcomes. */
  readonly channels: Readonly<Record<string, ChannelConfig>>;
  readonly publish: (channel: string, outcomes: readonly QueueOutcome[]) => Promise<void>;
  /** Returns a function that stops them. */
  start(control: Control): Promise<() => Promise<void>>;
}

export function createQueues(log: Log, config: NodeConfig, plugins: Plugins): Queues {
  const feeders = new Map<string, Feeder>();
  const publishing = Object.entries(config.plugins).filter(([, each]) => each.publishesOutcomes);
  return {
    channels: Object.fromEntries(
      publishing.map(([name]) => [queueChannel(name), { kind: "queue" }]),
    ),
    async publish(channel, outcomes) {
      const feeder = feeders.get(channel);
      if (feeder === undefined) throw new Error("the plug-in is starting");
      await feeder.publish(outcomes);
    },
    async start(control) {
      for (const { name, config: own, start } of await plugins.ofKind("queue")) {
        const { startFeeder } = await import("../../plugins/queue/feeder.ts");
        const feeder = startFeeder({
          log,
          name,
          start,
          timeoutMs: own.timeoutMs,
          publishesOutcomes: own.publishesOutcomes === true,
          control: own.types === undefined ? control : control.restrictedTo(own.types),
          isReady: () => !control.status().syncing,
        });
        feeders.set(queueChannel(name), feeder);
      }
      return async () => {
        await Promise.all([...feeders.values()].map((it) => it.stop()));
      };
    },
  };
}
