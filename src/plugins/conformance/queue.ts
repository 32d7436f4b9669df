import type { QueueOutcome } from "../../core/plugin/queue.ts";
import { parseMessages, type QueueMessage } from "../queue/messages.ts";
import { shown } from "../session.ts";
import { demand, type Check, type Started, type Subject } from "./check.ts";

// The protocol has no way to add a message, so the user puts some into the queue first.

const noMessage = { skipped: "the queue is empty; put two test messages into it" };
const task = "00000000-0000-7000-8000-000000000000";
/** A plug-in may answer with nothing at first, while it looks for unsettled messages. */
const receivesMax = 4;

export const queueChecks: readonly Check[] = [
  {
    name: "answers receive within its limit, and does not wait if wait_ms is 0",
    run: async (subject) => {
      await receive(await subject.start(), 1, 0);
    },
  },
  { name: "delivers an unsettled message again, with the same id", run: redelivers },
  {
    name: "does not deliver an accepted message again",
    run: (subject) => settles(subject, (id) => ({ accepted: [{ id, task }], rejected: [] })),
  },
  {
    name: "does not deliver a rejected message again",
    run: (subject) =>
      settles(subject, (id) => ({
        accepted: [],
        rejected: [{ id, code: "FIELD_INVALID", reason: "rejected by blanket plugin test" }],
      })),
  },
  { name: "accepts an outcome, also twice", run: publishes },
];

async function receive(plugin: Started, limit: number, waitMs: number) {
  const messages = parseMessages(await plugin.call("receive", { limit, wait_ms: waitMs }), limit);
  if (typeof messages === "string") throw new Error(messages);
  return messages;
}

async function find(plugin: Started, id?: string): Promise<QueueMessage | undefined> {
  for (let round = 0; round < receivesMax; round += 1) {
    const messages = await receive(plugin, id === undefined ? 1 : 64, 100);
    const found = messages.find((each) => id === undefined || each.id === id);
    if (found !== undefined) return found;
  }
  return undefined;
}

async function redelivers(subject: Subject): ReturnType<Check["run"]> {
  const first = await subject.start();
  const message = await find(first);
  if (message === undefined) return noMessage;
  await first.kill();
  const second = await subject.start();
  const again = await second.until(`did not deliver ${shown(message.id)} again`, () =>
    find(second, message.id),
  );
  const isSame = JSON.stringify(again.task) === JSON.stringify(message.task);
  return demand(isSame, `delivered ${shown(message.id)} again with another task`);
}

async function settles(
  subject: Subject,
  paramsFor: (id: string) => Record<string, unknown>,
): ReturnType<Check["run"]> {
  const first = await subject.start();
  const message = await find(first);
  if (message === undefined) return noMessage;
  await first.call("settle", paramsFor(message.id));
  await first.kill();
  const again = await find(await subject.start(), message.id);
  return demand(again === undefined, `delivered ${shown(message.id)} after it was settled`);
}

async function publishes(subject: Subject): ReturnType<Check["run"]> {
  const plugin = await subject.start();
  const outcome: QueueOutcome = {
    id: "blanket-plugin-test",
    task,
    state: "SUCCESS",
    exit_code: 0,
    reason: null,
    node: "test",
    ended_at: new Date().toISOString(),
  };
  const reply = await plugin.session.call("publish", { outcomes: [outcome] });
  if (reply.kind === "down") throw new Error(reply.cause);
  if (reply.kind === "error") return { skipped: `outcomes = true needs it: ${reply.message}` };
  await plugin.call("publish", { outcomes: [outcome] });
  return undefined;
}
