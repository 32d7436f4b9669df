/** @module-tag smoke */
import { expect, test } from "vitest";

import { pack } from "../../../../src/contract/records/message-pack.ts";
import { supportedFeatures } from "../../../../src/core/features.ts";
import { limits } from "../../../../src/core/limits.ts";
import { namedId } from "../../../../src/core/named/named.ts";
import { epochOf, isShortened } from "../../../../src/core/record/chain.ts";
import { createRequestOf } from "../../../../src/core/record/create-request.ts";
import { votersOf } from "../../../../src/core/record/record.ts";
import { schemaWrite } from "../../../../src/engine/base/store-schema.ts";
import { sha256 } from "../../../../src/node/sha256.ts";
import { recordFindings } from "../../../../src/present/health/records.ts";
import { keySpace } from "../../../sim/cluster.ts";
import { environmentOf } from "../../../sim/host/program.ts";
import { definitionOf } from "../../../sim/users/schedules.ts";
import { storeFeatures } from "../../../support/address-book.ts";
import { range } from "../../../support/group-cluster.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

const names = ["rabbit", "otter", "badger", "heron"];
const schedule = namedId(sha256, "schedule", "backup");
const secret = namedId(sha256, "secret", "KEY");
const olderFeatures = supportedFeatures.filter((feature) => feature !== "short-chains");
const tooLarge = { code: "RECORD_TOO_LARGE" };

async function startSite() {
  const cluster = await startVirtualCluster(Object.fromEntries(names.map((name) => [name, {}])));
  const machines = Object.values(cluster.machines);
  const at = (act) => cluster.ask("rabbit", async (control) => act(control));
  const copies = (id: string) => machines.map(({ disk }) => disk().get("task", id));
  await at((control) => control.setSecret("KEY", "first", "local"));
  return {
    ...cluster,
    at,
    copies,
    schemas: () => machines.map(({ disk }) => disk().get("meta", "schema")),
    findings: async () => recordFindings((await at((control) => control.status())).records),
    allStarts: () => names.reduce((sum, name) => sum + cluster.starts(name), 0),
    untilShort: (...ids: string[]) =>
      cluster.until("all are short", async () =>
        ids.flatMap(copies).every(({ chain }) => isShortened(chain)),
      ),
    /** Restarts the nodes with records of nearly this size, as after many changes of voters. */
    async wear(ids: readonly string[], bytes: number, restarted = names) {
      for (const machine of machines) machine.killDaemon();
      for (const id of ids) {
        const [record] = copies(id);
        const count = Math.floor((bytes - pack(record).length) / pack(record.chain.at(-1)).length);
        for (const { disk } of machines) addEpochs(disk(), id, count);
      }
      await cluster.start(...restarted);
      await cluster.pass(5_000);
    },
    /** Returns whether the record got other voters. */
    async changeVoter(id: string): Promise<boolean> {
      const [before] = copies(id);
      const { name } = machines.findLast(({ nodeId }) => votersOf(before).includes(nodeId()));
      const isMoved = () => epochOf(copies(id)[0]) > epochOf(before);
      await at((control) => control.evacuate([name]));
      for (let waits = 0; waits < 10 && !isMoved(); waits += 1) await cluster.pass(1_000);
      await at((control) => control.cordon(name, false));
      return isMoved();
    },
  };
}

function addEpochs(disk, id: string, count: number): void {
  const record = disk.get("task", id);
  const epoch = epochOf(record) + count;
  const chain = [...record.chain, ...Array.from({ length: count }, () => record.chain.at(-1))];
  const value = { ...record, chain, decided: { ...record.decided, epoch } };
  disk.apply([{ kind: "put", table: "task", key: id, value }]);
  const vote = disk.get("register", `${id}/${epochOf(record)}`);
  if (vote === undefined) return;
  disk.apply([
    { kind: "put", table: "register", key: `${id}/${epoch}`, value: { ...vote, epoch } },
  ]);
}

test("a schedule that is stored worn out runs again, and can be removed", async () => {
  const site = await startSite();
  const definition = definitionOf("a", { when: "@every 30s" });
  await site.at((control) => control.setSchedule("backup", { definition }, "local"));
  await site.pass(2_000);
  await site.wear([schedule], limits.recordBytesMax);
  const starts = site.allStarts();
  await site.until("it runs", async () => site.allStarts() > starts);
  await site.untilShort(schedule);
  expect(site.schemas()).toEqual([3, 3, 3, 3]);
  expect(await site.findings()).toEqual([]);
  await site.at((control) => control.removeSchedule("backup"));
});

test("an upgrade repairs a secret, a task and the key space that exceed a frame", async () => {
  const site = await startSite();
  const { id } = await site.submit("rabbit", 3_600_000);
  await site.pass(2_000);
  await site.wear([secret, id, keySpace], 150_000);
  await site.untilShort(secret, id, keySpace);
  for (const each of [secret, keySpace]) expect(await site.changeVoter(each)).toBe(true);
  await site.at((control) => control.setSecret("KEY", "second", "local"));
  await site.at((control) => control.cancel(id));
  await site.reaches("otter", id, "STOPPED");
  await site.reaches("otter", (await site.submit("otter", 10, { key: "once" })).id, "SUCCESS");
});

test("a member that is off and too old does not delay shortening, and syncs after its upgrade", async () => {
  const site = await startSite();
  const { heron, ...others } = site.machines;
  await site.pass(2_000);
  for (const machine of Object.values(site.machines)) machine.killDaemon();
  for (const machine of Object.values(others)) storeFeatures(machine, heron, olderFeatures);
  await site.wear([secret], 110_000, Object.keys(others));
  expect((await site.at((control) => control.node("heron"))).features).toEqual(olderFeatures);
  expect(site.copies(secret).map(({ chain }) => isShortened(chain))).toEqual([
    true,
    true,
    true,
    false,
  ]);
  expect(await site.findings()).toEqual([]);
  await site.at((control) => control.setSecret("KEY", "x".repeat(30_000), "local"));

  await site.start("heron");
  await site.sees("rabbit", "heron", "alive");
  await site.untilShort(secret);
  await site.pass(15_000);
  expect(heron.disk().get("task", secret).decided).toEqual(site.copies(secret)[0].decided);
});

test("doctor names a record that an unknown field has made large", async () => {
  const site = await startSite();
  const value = { ...site.copies(secret)[0], later: "x".repeat(70_000) };
  site.machines.otter.killDaemon();
  site.machines.otter.disk().apply([{ kind: "put", table: "task", key: secret, value }]);
  await site.start("otter");
  const finding = await site.until("it is named", async () => (await site.findings())[0]);
  expect(finding).toMatchObject({ severity: "warning", text: expect.stringContaining("KEY") });
});

test("a change that would make a record too large to send is refused", async () => {
  const site = await startSite();
  await site.pass(2_000);
  const value = { ...site.copies(secret)[0], later: "x".repeat(110_000) };
  for (const machine of Object.values(site.machines)) {
    machine.killDaemon();
    machine.disk().apply([{ kind: "put", table: "task", key: secret, value }]);
  }
  await site.start(...names);
  await site.pass(5_000);
  const enlarged = site.at((control) => control.setSecret("KEY", "x".repeat(30_000), "local"));
  await expect(enlarged).rejects.toMatchObject(tooLarge);
});

test("a group that is often retried stays short, and is exported without a summary", async () => {
  const cluster = await startVirtualCluster({ rabbit: {} });
  const at = (act) => cluster.ask("rabbit", act);
  const disk = cluster.machines.rabbit.disk();
  const environment = environmentOf(10, [1], false);
  const { id } = await cluster.submit("rabbit", 10, { ...range(1), environment });
  for (let retries = 0; retries < limits.chainEpochsMax + 2; retries += 1) {
    await cluster.reaches("rabbit", id, "ERROR");
    expect(disk.get("meta", "schema") === 3).toBe(retries >= limits.chainEpochsMax);
    await at((control) => control.retry(id, "local"));
  }
  await cluster.reaches("rabbit", id, "ERROR");
  expect(epochOf(disk.get("task", id))).toBe(limits.chainEpochsMax + 2);
  const lines = await at((control) => Array.fromAsync(control.export({})));
  const { chain } = lines.find((line) => line.id === id).record;
  expect(chain).toEqual(disk.get("task", id).chain.slice(1));
});

test("a delayed Create does not reopen an epoch that the chain no longer lists", async () => {
  const site = await startSite();
  await site.changeVoter(secret);
  const request = createRequestOf(site.copies(secret)[0]);
  await site.changeVoter(secret);
  await site.wear([secret], 20_000);
  await site.untilShort(secret);
  const voteOn = ({ disk }) => disk().get("register", `${secret}/${request.epoch}`);
  const voter = Object.values(site.machines).find((one) => voteOn(one)?.accepted.phase === "MOVED");
  const { accepted } = voteOn(voter);
  const stranger = await site.stranger(voter.name);
  const ballot = { round: 1_000, node: "stranger", boot: 1 };
  for (const each of [request, { kind: "prepare", id: secret, epoch: request.epoch, ballot }]) {
    const question = { kind: "register", request: each };
    stranger.send(voter.nodeId(), { kind: "question", call: 1, question });
  }
  await site.until("it promises", async () => voteOn(voter).promised.round === ballot.round);
  expect(voteOn(voter).accepted).toEqual(accepted);
});

test.each([1, 2])("the isolation epoch %i does not lower the store's schema", (isolationEpoch) => {
  expect(schemaWrite({ hasShortChains: true, isolationEpoch })).toMatchObject({ value: 3 });
});
