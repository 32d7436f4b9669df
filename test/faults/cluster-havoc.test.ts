/**
 * Goal: the promises hold in whatever goes wrong at the same time, on real machines as far as one
 * can have them: no accepted task is forgotten, none starts twice that must not, and within half a
 * minute of the last fault hardly any is left that has not ended or says what it waits for.
 * Method: five nodes, each on a host with a cable, a disk and a clock of its own. Daemons, keepers
 * and commands are killed, stopped and restarted, disks fill up and fail, power and cables are cut,
 * packets are lost and late, clocks are set, by a seed, while tasks come in. The tasks write down
 * themselves when they run.
 *
 * BLANKET_ROUNDS asks for other than three rounds, each with a new cluster and its own seed.
 */
import { setTimeout as pause } from "node:timers/promises";

import { describe, it, onTestFinished } from "vitest";

import { isFinal } from "../../src/core/task/shown-state.ts";
import { canMount } from "../support/can-mount.ts";
import { createChance } from "../support/chance.ts";
import { canUnshare } from "../support/hosts/can-unshare.ts";
import { wreakHavoc } from "../support/hosts/havoc.ts";
import { startHostCluster } from "../support/hosts/host-cluster.ts";
import type { Host } from "../support/hosts/network.ts";
import { canFakeTime, createParts, type Parts } from "../support/hosts/parts.ts";
import { untilAllEnded, untilWhole, viewOf } from "../support/hosts/views.ts";
import { createWitness } from "../support/hosts/witness.ts";
import { expectPromisesKept, submitMany, tally } from "../support/hosts/workload.ts";

const rounds = Array.from({ length: Number(process.env["BLANKET_ROUNDS"] ?? 3) }, (_, n) => n + 1);
const tasks = 200;
const havocMs = 60_000;
/** By then hardly any task may be left that neither has ended nor says what it waits for. */
const recoveryMs = 30_000;

describe.skipIf(!canUnshare() || !canMount() || !canFakeTime)("havoc among five hosts", () => {
  it.each(rounds)("breaks no promise (round %i)", async (round) => {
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
    const [{ counts, killed }, accepted] = await Promise.all([
      wreakHavoc(cluster, partsOf, createChance(round), havocMs),
      submitMany(cluster.nodes, tasks, 12, havocMs),
    ]);

    const healedAt = performance.now();
    const seconds = () => Math.round((performance.now() - healedAt) / 100) / 10;
    await untilWhole(cluster.nodes, 120_000);
    const whole = seconds();
    await pause(recoveryMs - (performance.now() - healedAt));
    const open = [...(await viewOf(cluster.nodes[0])).values()].filter(
      ({ state }) => !isFinal(state) && state !== "HELD",
    );
    const view = await untilAllEnded(cluster.nodes, 300_000);
    console.log(`round ${round}:`, Object.fromEntries(counts));
    const left = `${open.length} of ${view.size} neither ended nor held after 30 s`;
    console.log(`whole after ${whole} s, ${left}, at rest after ${seconds()} s`);
    console.log(tally(accepted, view, witness));
    expectPromisesKept(accepted, view, witness, { areKeepersLost: true, killed });
  });
});
