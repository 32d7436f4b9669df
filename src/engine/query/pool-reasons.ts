import type { Reason } from "../../core/causes.ts";
import { namedId } from "../../core/named/named.ts";
import { laneOf } from "../../core/pool/membership.ts";
import { emptyPool, type Shortage, shortageOf, useOf } from "../../core/pool/pool.ts";
import { describeShortage } from "../../core/pool/view.ts";
import { votersOf } from "../../core/record/record.ts";
import type { PoolRule } from "../../core/spec/pool-rule.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { permitRule } from "../../core/task/permit-rule.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { KeySpace } from "../consensus/key-space.ts";
import { whyNoQuorum } from "../consensus/take-over.ts";
import type { Members } from "../membership/members.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { Replica } from "../replica/replica.ts";

export interface PoolReasonDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly replica: Pick<Replica, "live">;
  readonly named: NamedIndex;
  readonly members: Members;
  readonly keySpace: KeySpace;
}

/** Why a task that lacks only a permit has none. */
export function whyNoPermit(deps: PoolReasonDeps, spec: TaskSpec): Reason | null {
  const rule = permitRule(spec);
  if (rule === undefined) return null;
  const held = whyPoolHeld(deps, rule.pool);
  if (held !== undefined)
    return { ...held, text: `the pool ${rule.pool} cannot grant permits: ${held.text}` };
  const shortage = shortageFor(deps, rule, spec);
  return { cause: "pool", text: describeShortage(rule, shortage, deps.members.time()) };
}

/** Undefined if the pool could grant the task a permit now. */
export function shortageFor(
  { ports, named }: { readonly ports: Pick<EnginePorts, "hash">; readonly named: NamedIndex },
  rule: PoolRule,
  spec: TaskSpec,
): Shortage | undefined {
  const pool = named.get("pool", rule.pool) ?? emptyPool;
  return shortageOf(pool, useOf(pool), rule, laneOf(ports.hash, spec));
}

/** Why the pool's record cannot be changed, or created; undefined if it can. */
export function whyPoolHeld(deps: PoolReasonDeps, name: string): Reason | undefined {
  const { ports, replica, members, keySpace } = deps;
  const record = replica.live(namedId(ports.hash, "pool", name))?.published;
  if (record !== undefined) return whyNoQuorum(members, votersOf(record));
  const voters = keySpace.voters()?.voters;
  return voters && whyNoQuorum(members, voters);
}
