/**
 * Goal: whatever becomes of machines and cables, no accepted task is forgotten, and none runs twice
 * that must not; once all is healed the nodes tell the same of everything.
 * Method: five nodes on hosts of their own, with 500 tasks that wait or run. One daemon is killed,
 * one host loses its power, and one its cable; after a while all are back. The tasks themselves
 * write down when they run. Skipped where no namespaces can be made.
 *
 * BLANKET_ROUNDS asks for more than one round, each with a new cluster, and BLANKET_TASKS for fewer
 * tasks, for machines that are busy.
 */
import { setTimeout as pause } from "node:timers/promises";

import { describe, it, onTestFinished } from "vitest";

import { startHostCluster } from "../support/hosts/host-cluster.ts";
import { untilAlike, untilAllEnded, untilWhole } from "../support/hosts/views.ts";
import { createWitness } from "../support/hosts/witness.ts";
import { expectPromisesKept, submitMany, tally } from "../support/hosts/workload.ts";
import { needsNamespaces } from "../support/needs.ts";

const rounds = Array.from({ length: Number(process.env["BLANKET_ROUNDS"] ?? 1) }, (_, n) => n + 1);
const tasks = Number(process.env["BLANKET_TASKS"] ?? 500);
const cutMs = 60_000;
const roundMsMax = 20 * 60_000;

describe("five hosts of which three are lost for a minute", () => {
  needsNamespaces();
  it.each(rounds)("keep all promises (round %i)", { timeout: roundMsMax }, async (round) => {
    const witness = createWitness();
    onTestFinished(() => witness.dispose());
    const cluster = await startHostCluster(
      ["rabbit", "otter", "badger", "fox", "hare"],
      ["--slots", "4", "--types", witness.types],
    );
    onTestFinished(() => cluster.dispose());
    const { network, hosts, nodes } = cluster;
    const [rabbit, otter, badger] = hosts;
    const accepted = await submitMany(nodes, tasks, 12);

    await nodes[0].kill("SIGKILL");
    otter.killAll();
    await network.have({ kind: "unplugged", host: badger });
    await pause(cutMs);
    await network.have();
    await Promise.all([rabbit, otter].map((host) => cluster.restart(host)));

    const healedAt = performance.now();
    const seconds = () => Math.round((performance.now() - healedAt) / 100) / 10;
    await untilWhole(nodes, 120_000);
    const whole = seconds();
    await untilAlike(nodes, 120_000);
    const alike = seconds();
    const view = await untilAllEnded(nodes, 300_000);
    console.log(`round ${round}: whole after ${whole} s, alike ${alike} s, at rest ${seconds()} s`);
    console.log(tally(accepted, view, witness));
    expectPromisesKept(accepted, view, witness);
  });
});
