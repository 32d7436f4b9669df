/**
 * Goal: a list shares its Creates, and its tasks are claimed and ended in one round trip each.
 * Method: three whole engines in virtual time, whose requests to voters are counted.
 */
import { expect, it } from "vitest";

import type { PeerMessage } from "../../../../src/core/peer/message.ts";
import type { Control } from "../../../../src/ports/control/control.ts";
import { environmentOf } from "../../../sim/host/program.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

const count = 30;

/** With `isOlder`, no response confirms a promise, as with voters of version 0.1.0. */
async function start(isOlder = false) {
  const sent: string[] = [];
  function voice(message: PeerMessage): PeerMessage {
    if (message.kind === "question" && message.question.kind === "register") {
      sent.push(message.question.request.kind);
    }
    if (!isOlder || message.kind !== "answer" || message.answer.kind !== "register") return message;
    const { reply } = message.answer;
    if (reply.kind !== "accepted") return message;
    const older = { kind: reply.kind, ballot: reply.ballot };
    return { ...message, answer: { kind: "register", reply: older } };
  }
  const cluster = await startVirtualCluster({ ada: { voice }, ben: { voice }, cyd: { voice } });
  await cluster.pass(20_000);
  sent.length = 0;
  return { cluster, sentOf: (kind: string) => sent.filter((each) => each === kind).length };
}

async function submitList(control: Control): Promise<readonly string[]> {
  const order = { type: "plain", environment: environmentOf(10, [0], false), tags: [], files: [] };
  const list = Array.from({ length: count }, () => control.submit(order, "test"));
  return (await Promise.all(list)).map(({ task }) => task.id);
}

it("a list is on two disks when it is accepted, and few of its tasks need a prepare", async () => {
  const { cluster, sentOf } = await start();
  const ids = await cluster.ask("ada", submitList);
  const disks = Object.values(cluster.machines).map((machine) => machine.disk());
  for (const id of ids) {
    expect(disks.filter((disk) => disk.get("register", `${id}/0`)).length).toBeGreaterThan(1);
  }
  for (const id of ids) await cluster.reaches("ada", id, "SUCCESS");
  expect(cluster.starts("ada") + cluster.starts("ben") + cluster.starts("cyd")).toBe(count);
  expect(sentOf("create")).toBe(2);
  expect(sentOf("prepare")).toBeLessThan(count / 2);
});

it("a list whose voters do not respond runs once, under new ids", async () => {
  const { cluster } = await start();
  const { ben, cyd } = cluster.machines;
  for (const machine of [ben, cyd]) machine.freezeDaemon();
  const ids = await cluster.ask("ada", submitList);
  for (const machine of [ben, cyd]) machine.thawDaemon();
  for (const id of ids) await cluster.reaches("ben", id, "SUCCESS");
  await cluster.pass(30_000);
  expect(cluster.starts("ada") + cluster.starts("ben") + cluster.starts("cyd")).toBe(count);
});

it.each([
  { isOlder: false, prepares: 0 },
  { isOlder: true, prepares: 1 },
])("the end of a claim on a Create: %o", async ({ isOlder, prepares }) => {
  const { cluster, sentOf } = await start(isOlder);
  await cluster.reaches("ada", (await cluster.submit("ada", 10)).id, "SUCCESS");
  expect([sentOf("prepare"), sentOf("accept")]).toEqual([prepares, 1]);
});
