/**
 * Goal: the promises hold in whatever goes wrong at the same time, on real machines as far as one
 * can have them: no accepted task is forgotten, none starts twice that must not, and within half a
 * minute of the last fault hardly any is left that has not ended or says what it waits for.
 * Method: five nodes, each on a host with a cable, a disk and a clock of its own. Daemons, keepers
 * and commands are killed, stopped and restarted, disks fill up and fail, power and cables are cut,
 * packets are lost and late, clocks are set, by a seed, while tasks come in. The tasks write down
 * themselves when they run.
 *
 * BLANKET_ROUNDS asks for other than three rounds, each with a new cluster and its own seed;
 * three of them run side by side.
 */
import { setTimeout as pause } from "node:timers/promises";

import { describe, it } from "vitest";

import { isFinal } from "../../src/core/task/state.ts";
import { createChance } from "../support/chance.ts";
import { eventually } from "../support/eventually.ts";
import { wreakHavoc } from "../support/hosts/havoc.ts";
import { startHostCluster } from "../support/hosts/host-cluster.ts";
import type { Host } from "../support/hosts/network.ts";
import { createParts, type Parts } from "../support/hosts/parts.ts";
import { untilAllEnded, untilWhole, viewOf } from "../support/hosts/views.ts";
import { createWitness } from "../support/hosts/witness.ts";
import { expectPromisesKept, isLong, submitMany, tally } from "../support/hosts/workload.ts";
import { needs, needsMounts, needsNamespaces } from "../support/needs.ts";
import type { TestNode } from "../support/node.ts";

const rounds = Array.from({ length: Number(process.env["BLANKET_ROUNDS"] ?? 3) }, (_, n) => n + 1);
const seed = Number(process.env["BLANKET_SEED"] ?? 0);
const tasks = 200;
const havocMsMin = 60_000;
/** Where all nodes were there; with those that are away it takes about twice as long. */
const submitMs = 35_000;
/** By then hardly any task may be left that neither has ended nor says what it waits for. */
const recoveryMs = 30_000;

describe("havoc among five hosts", () => {
  needsNamespaces();
  needsMounts();
  needs("faketime");
  it.concurrent.for(rounds)(
    "breaks no promise (round %i)",
    async (round, { expect, onTestFinished }) => {
      const witness = createWitness();
      onTestFinished(() => witness.dispose());
      const partsOf = new Map<Host, Parts>();
      onTestFinished(() => partsOf.forEach((parts) => parts.dispose()));
      const cluster = await startHostCluster(
        ["rabbit", "otter", "badger", "fox", "hare"],
        ["--slots", "4", "--types", witness.types],
        (host) => {
          const parts = createParts(host);
          partsOf.set(host, parts);
          return parts;
        },
      );
      onTestFinished(() => cluster.dispose());
      const submitted = submitMany(cluster.nodes, tasks, 12, submitMs);
      // Faults last until all tasks are in: what is submitted after them would pass for recovery.
      const enough = Promise.allSettled([submitted, pause(havocMsMin)]);
      const [{ counts, killed, healedAt }, accepted] = await Promise.all([
        wreakHavoc(cluster, partsOf, createChance(seed + round), enough),
        submitted,
      ]);

      const seconds = () => Math.round((performance.now() - healedAt) / 100) / 10;
      // First, since what is cut off is held.
      await untilWhole(cluster.nodes, 120_000);
      const whole = seconds();
      const leftMs = healedAt + recoveryMs - performance.now();
      await eventually(
        "99 % have ended or are held",
        () => isSettled(cluster.nodes, accepted),
        leftMs,
      );
      const settled = seconds();
      const view = await untilAllEnded(cluster.nodes, 300_000);
      console.log(`round ${round}: ${JSON.stringify(Object.fromEntries(counts))}`);
      console.log(`whole after ${whole} s, 99 % after ${settled} s, at rest after ${seconds()} s`);
      console.log(tally(accepted, view, witness));
      expect(settled * 1_000).toBeLessThanOrEqual(recoveryMs);
      expectPromisesKept(accepted, view, witness, { areKeepersLost: true, killed });
    },
  );
});

/** Whether each node says so of the short tasks: the long ones take most of that time to run. */
async function isSettled(nodes: readonly TestNode[], ids: readonly string[]): Promise<boolean> {
  for (const node of nodes) {
    const view = await viewOf(node);
    const short = ids
      .map((id) => view.get(id))
      .filter((task) => task === undefined || !isLong(task));
    const open = short.filter(
      (task) => task === undefined || !(isFinal(task.state) || task.state === "HELD"),
    );
    if (open.length > short.length / 100) {
      throw new Error(open.map((task) => `${task?.state}: ${task?.reason}`).join("\n"));
    }
  }
  return true;
}
