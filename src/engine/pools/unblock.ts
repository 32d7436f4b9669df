import { comparePick } from "../../core/placement/ready-queue.ts";
import { emptyPool, excessOf, type Pool, useOf } from "../../core/pool/pool.ts";
import { needsOf } from "../../core/spec/needs.ts";
import type { Session } from "../base/session.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { Replica } from "../replica/replica.ts";
import type { PoolQueues } from "./pool-queues.ts";

interface UnblockDeps {
  readonly session: Session;
  readonly replica: Replica;
  readonly named: NamedIndex;
  readonly picker: Picker;
  readonly poolQueues: PoolQueues;
}

/** Has the picker reconsider the tasks that get a permit, or whose type is paused or resumed. */
export function watchBlockers(deps: UnblockDeps): void {
  const { named } = deps;
  const known = new Map<string, Pool>();
  // While the store is being read, recovery has yet to queue any task.
  const isLoaded = () => deps.session.phase === "ready";
  named.onChange("pool", (name) => {
    const [before = emptyPool, pool = emptyPool] = [known.get(name), named.get("pool", name)];
    known.set(name, pool);
    if (isLoaded()) onPermits(deps, before, pool);
  });
  named.onChange("pause", (type) => {
    if (isLoaded()) onPause(deps, type);
  });
}

function onPermits({ picker, poolQueues }: UnblockDeps, before: Pool, { permits }: Pool): void {
  for (const [id, createdAt, attempt, revision, lane] of permits) {
    const old = useOf(before).permits.get(id);
    const isOld = old?.[1] === createdAt && old[2] === attempt && old[3] === revision;
    if (isOld && excessOf(before, lane) === 0) continue;
    poolQueues.recheck(id);
    picker.reconsider(id);
  }
}

/** In the order of picking, because the first tasks take the free workers at once. */
function onPause({ replica, picker, poolQueues }: UnblockDeps, type: string): void {
  const tasks = [...replica.rows.bucket("open")].flatMap(({ id, createdAt, record }) => {
    const spec = record?.decided.spec;
    if (spec?.type !== type) return [];
    return { id, createdAt, priority: spec.priority, needs: needsOf(spec) };
  });
  for (const { id } of tasks.toSorted(comparePick)) {
    picker.withdraw(id);
    picker.reconsider(id);
    poolQueues.recheck(id);
  }
}
