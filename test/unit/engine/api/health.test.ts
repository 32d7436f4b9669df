/**
 * Goal: each node shows how well it gets on with the others, and what newer ones say is kept,
 * passed on and counted.
 * Method: whole engines in virtual time, and one record with a field of the future.
 */
import { beforeEach, expect, it } from "vitest";

import type { TaskRecord } from "../../../../src/core/record/record.ts";
import { startVirtualCluster, type VirtualCluster } from "../../../support/virtual-cluster.ts";

let cluster: VirtualCluster<"rabbit" | "otter">;

beforeEach(async () => {
  cluster = await startVirtualCluster({ rabbit: {}, otter: {} });
});

it("shows round-trip time, clock, and when the tasks were last the same", async () => {
  await cluster.submit("rabbit", 0);
  await cluster.pass(5_000);
  const nodes = await cluster.ask("rabbit", (control) => control.nodes());
  const otter = nodes.find(({ name }) => name === "otter");
  expect(otter).toMatchObject({ lag: 0, gaps: 0, refused: 0, equalAt: expect.any(String) });
  expect(otter?.rttMs).toBeGreaterThan(0);
  expect(Math.abs(otter?.clockOffsetMs ?? Infinity)).toBeLessThan(1_000);
  const { metrics } = cluster.machines.rabbit;
  for (const name of [
    "peer_rtt_seconds",
    "peer_lag_seconds",
    "peer_last_in_sync_seconds",
    "peer_clock_offset_seconds",
  ] as const) {
    expect([name, ...metrics().peerValues(name).keys()]).toEqual([name, "otter"]);
  }
});

it("has a count of failed tasks before the first one fails", async () => {
  const lines = (await cluster.machines.rabbit.metrics().text()).split("\n");
  for (const state of ["ERROR", "TIMEDOUT", "LOST"])
    expect(lines).toContain(`tasks_ended_total{${state}} 0`);
});

it("counts news that did not come, and makes up for them", async () => {
  cluster.weather.mishaps.lost = 0.5;
  const ids: string[] = [];
  for (let count = 0; count < 20; count += 1) ids.push((await cluster.submit("otter", 0)).id);
  cluster.weather.mishaps.lost = 0;
  for (const id of ids) await cluster.reaches("rabbit", id, "SUCCESS");
  const nodes = await cluster.ask("rabbit", (control) => control.nodes());
  const gaps = nodes.find(({ name }) => name === "otter")?.gaps ?? 0;
  expect(gaps).toBeGreaterThan(0);
  expect(cluster.machines.rabbit.metrics().counted("broadcast_frames_missed_total")).toBe(gaps);
  expect(cluster.machines.rabbit.metrics().peerValues("peer_missed_frames").get("otter")).toBe(
    gaps,
  );
});

it("keeps, passes on and counts a field that only a newer version knows", async () => {
  const { id } = await cluster.submit("rabbit", 0);
  await cluster.reaches("otter", id, "SUCCESS");
  const { rabbit, otter } = cluster.machines;
  const record = rabbit.disk().get("task", id) as TaskRecord;
  rabbit.killDaemon();
  const value = { ...record, colour: "green" };
  rabbit.disk().apply([{ kind: "put", table: "task", key: record.id, value }]);
  await cluster.start("rabbit");
  await cluster.until("otter has the field on disk", async () => {
    return JSON.stringify(otter.disk().get("task", id)).includes('"colour":"green"');
  });
  expect(otter.metrics().counted("records_newer_total")).toBeGreaterThan(0);
});
