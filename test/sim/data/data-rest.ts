// What must become of data sets once the faults are over.

import type { DataVersion } from "../../../src/core/data/data-set.ts";
import { valueIn } from "../../../src/core/named/named.ts";
import { referenceText } from "../../../src/core/spec/data-use.ts";
import { holderOf } from "../cluster.ts";
import type { Machine } from "../host/machine.ts";
import { isBeyondRepair, lacksQuorum } from "../judge/copies.ts";
import { Finding } from "../judge/finding.ts";
import { passTime } from "../turns.ts";
import type { Client } from "../users/client.ts";
import type { World } from "../world.ts";
import { isIntact, isWhole } from "./content.ts";
import { askToPut } from "./data-users.ts";
import { versionId } from "./records.ts";

/** A node that found no second keeper tries again with a growing pause. */
const restMs = 180_000;

function versionsOn({ disk }: Machine): readonly DataVersion[] {
  return disk()
    .rows("task")
    .flatMap(([id, record]) =>
      disk().isDamaged("task", id) ? [] : (valueIn(record, "data-version") ?? []),
    );
}

/** Every few seconds, users put the files of a version again if no node has them intact. */
export function restoreLost(world: World, client: Client): void {
  const { chance, judge, machines, timeline, trace } = world;
  const trees = new Set(machines.flatMap(versionsOn).map(({ tree }) => tree));
  for (const tree of trees) {
    const isAsked = client.unanswered().some(({ about }) => about === tree);
    if (isAsked || judge.data.intactOn(tree).length > 0) continue;
    trace.count("", "lost version put again", () => tree);
    askToPut(world, client, chance.pick(machines), judge.data.contents.get(tree));
  }
  timeline.after(3_000, () => restoreLost(world, client));
}

function unnoticedDamage({ machines, judge }: World): string | undefined {
  for (const machine of machines) {
    for (const { tree } of versionsOn(machine)) {
      if (isWhole(machine.data(), tree) && !isIntact(machine.data(), judge.data.contents.get(tree)))
        return `${machine.name} takes its damaged copy of ${tree} for whole (I71)`;
    }
  }
  return undefined;
}

function tooFewKeepers(world: World): string | undefined {
  const { machines, judge } = world;
  for (const version of machines.flatMap(versionsOn)) {
    const id = versionId(version);
    if (isBeyondRepair(world, id) || lacksQuorum(world, id)) continue;
    const intact = judge.data.intactOn(version.tree);
    const keeping = version.keepers.filter((node) => intact.includes(holderOf(world, node)));
    if (intact.length > 0 && keeping.length < Math.min(2, machines.length))
      return `${keeping.length} nodes keep ${referenceText(version)} (I70)`;
  }
  return undefined;
}

export async function settleData(world: World, isOver: () => boolean): Promise<void> {
  const { timeline, judge, trace } = world;
  const end = timeline.now() + restMs;
  while (!isOver()) {
    const fault = unnoticedDamage(world) ?? tooFewKeepers(world);
    if (fault === undefined) return trace.count("", "all versions are kept");
    if (timeline.now() > end) judge.find(new Finding("liveness", `at rest, ${fault}`));
    await passTime(timeline, timeline.now() + 2_000, isOver);
  }
}
