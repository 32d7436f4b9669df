import type { BackupEntry, BackupHeader, BackupItem } from "../../../src/core/backup/backup.ts";
import type { TaskId } from "../../../src/core/ids.ts";
import type { Control } from "../../../src/ports/control/control.ts";
import { startVirtualCluster } from "../../support/virtual-cluster.ts";
import { hasMet } from "../cluster.ts";
import { createFaults } from "../faults/faults.ts";
import type { Machine } from "../host/machine.ts";
import { Finding } from "../judge/finding.ts";
import type { Scene } from "../scene.ts";
import type { Client } from "../users/client.ts";
import { linked } from "../users/groups.ts";
import { createUsers } from "../users/users.ts";
import type { World } from "../world.ts";
import { begin, nowhere, type Story, submitWaiting } from "./story.ts";

interface Backup {
  readonly header: BackupHeader;
  readonly entries: readonly BackupEntry[];
  readonly blobs: readonly (readonly Uint8Array[])[];
  readonly leftOut: readonly Extract<BackupItem, { kind: "left-out" }>[];
}

/** A backup that reports nothing as missing, and the accepted tasks that it has. */
interface Complete {
  readonly backup: Backup;
  readonly ids: readonly TaskId[];
}

async function readBackup(control: Control): Promise<Backup> {
  const items: BackupItem[] = [];
  const blobs: Uint8Array[][] = [];
  for await (const item of control.backup({ results: false, secrets: false })) {
    if (item.kind === "blob") blobs.push(await Array.fromAsync(item.bytes));
    else items.push(item);
  }
  return {
    header: items.find((item) => item.kind === "header"),
    entries: items.filter((item) => ["task", "named", "token"].includes(item.kind)),
    blobs,
    leftOut: items.filter((item) => item.kind === "left-out"),
  };
}

/**
 * A complete backup has every task that was accepted before it began. The exception is a task whose
 * every copy was damaged or lost, or was on a node that the backup names or has never heard of.
 */
function backUp(world: World, client: Client, machine: Machine, done: (one: Complete) => void) {
  const { judge, machines, trace } = world;
  const known = machines.filter((other) => other === machine || hasMet(machine, other));
  const identities = new Map(known.map((other) => [other, other.nodeId()]));
  const accepted = [...judge.tasks.all()]
    .filter(({ voters }) => voters !== undefined)
    .map(({ id }) => ({ id, holders: known.filter(({ disk }) => disk().get("task", id)) }));
  client.ask(machine, ["backup", "all"], readBackup, (backup) => {
    if (backup.leftOut.some(({ isMissing }) => isMissing))
      return trace.count(machine.name, "backup incomplete");
    trace.count(machine.name, "backup complete", () => JSON.stringify(backup.leftOut));
    const saved = new Set(backup.entries.map(({ record }) => record?.id));
    const couldGive = (holder: Machine, id: TaskId): boolean =>
      holder.nodeId() === identities.get(holder) &&
      !holder.disk().wasDamaged("task", id) &&
      !backup.leftOut.some(({ what }) => new RegExp(`\\b${holder.name}\\b`).test(what));
    const lacked = accepted
      .filter(({ id }) => !saved.has(id) && !judge.tasks.of(id).isRemovalAsked)
      .find(({ id, holders }) => holders.some((holder) => couldGive(holder, id)));
    judge.hold(`${machine.name} takes a backup`, () => lacked && `it lacks ${lacked.id}`);
    done({ backup, ids: accepted.map(({ id }) => id).filter((id) => saved.has(id)) });
  });
}

/**
 * The new cluster has no judge, which would not know what its restored tasks did before. Only its
 * nodes can run the task `waiting`. Returns what is wrong.
 */
async function restoreFault({ backup, ids }: Complete, waiting: string) {
  const member = { tags: [nowhere], slots: 3 };
  const cluster = await startVirtualCluster({ heron: member, stoat: member, vole: member });
  const names = ["heron", "stoat", "vole"] as const;
  const { header, entries, blobs } = backup;
  await cluster.ask("heron", async (control) => {
    await control.beginRestore({ header }, []);
    for (const pieces of blobs) await control.upload(ReadableStream.from(pieces));
    await control.restore({ header, entries, isLast: true });
  });
  cluster.machines.heron.killDaemon();
  await cluster.pass(10_000);
  await cluster.start("heron");
  await cluster.pass(10_000);
  for (const name of names) {
    const lacked = ids.find((id) => cluster.machines[name].disk().get("task", id) === undefined);
    if (lacked !== undefined) return `${name} lacks ${lacked}`;
    if (cluster.starts(name) > 0) return `${name} starts a task before the resume`;
  }
  await cluster.ask("stoat", (control) => control.resumeRestore("operator"));
  const { decided, forced } = entries.find(({ record }) => record?.id === waiting)?.record ?? {};
  if (decided?.value.phase === "OPEN" && !forced) await cluster.reaches("vole", waiting, "SUCCESS");
  return undefined;
}

/** Users work, faults strike, and any node takes backups. The last complete one is restored. */
const backupUnderFaults: Story = {
  machines: 5,
  async tell(scene: Scene) {
    const { world, pass } = scene;
    const { chance, judge, trace } = world;
    const machines = await begin(scene);
    const waiting = await submitWaiting(scene, chance.pick(machines));
    const users = createUsers(world, linked);
    const faults = createFaults(world);
    let last: Complete | undefined;
    const backUpAny = () =>
      backUp(world, users.client, chance.pick(machines), (one) => (last = one));
    for (let turn = 0; turn < 60 && scene.fault() === undefined; turn += 1) {
      if (chance.holds(0.5)) users.act();
      if (chance.holds(0.3)) faults.strike();
      if (chance.holds(0.3)) backUpAny();
      await pass(chance.float() * 800);
    }
    await scene.rest();
    // Damage or lost files can make every backup incomplete, and each has then said so.
    if (last === undefined || scene.fault() !== undefined) return;
    const fault = await restoreFault(last, waiting);
    if (fault === undefined) trace.count("", "backup restored");
    else judge.find(new Finding("safety", `after a restore, ${fault}`));
  },
};

export const backupStories = { "backup-under-faults": backupUnderFaults };
