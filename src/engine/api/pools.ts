import { BlanketError } from "../../core/errors.ts";
import { namedId } from "../../core/named/named.ts";
import { validTypes } from "../../core/pool/membership.ts";
import { emptyPool, type Pool } from "../../core/pool/pool.ts";
import { type PoolView, type TypePauseView, unknownPool } from "../../core/pool/view.ts";
import { describeBadPoolName, isPoolName } from "../../core/spec/pool-rule.ts";
import { isTypeName, typeNameAdvice } from "../../core/spec/type-name.ts";
import type { PoolControl } from "../../ports/control/pools.ts";
import { assertLoaded, type Session } from "../base/session.ts";
import { storeRecords } from "../membership/record-rpc.ts";
import type { NamedRecords } from "../named/named-records.ts";
import { poolNames, type PoolViewDeps, showPools } from "../pools/views.ts";
import { createTypeApi } from "./task-types.ts";

interface PoolApiDeps extends PoolViewDeps {
  readonly session: Session;
  readonly namedRecords: NamedRecords;
}

export function createPoolApi(deps: PoolApiDeps): PoolControl {
  const { ports, named, namedRecords } = deps;
  const types = () => validTypes(ports.types.all());
  return {
    pools() {
      assertLoaded(deps);
      const all = types();
      return showPools(deps, poolNames(deps, all), all);
    },
    pool: (name) => findPool(deps, name),
    async setPoolLimit(name, limit) {
      if (!isPoolName(name)) {
        throw new BlanketError("FIELD_INVALID", describeBadPoolName(name), { field: "name" });
      }
      const created = !poolNames(deps, types()).includes(name);
      await namedRecords.update("pool", name, (pool) => ({ ...(pool ?? emptyPool), limit }));
      return { pool: showOne(deps, name), created };
    },
    async resetPoolLimit(name) {
      findPool(deps, name);
      await namedRecords.update("pool", name, (pool) => pool && withoutLimit(pool));
      return showOne(deps, name);
    },
    pausedTypes: () => named.all("pause").map(({ name }) => name),
    setTypePaused: (name, paused, by) => setTypePaused(deps, name, paused, by),
  };
}

function withoutLimit({ limit: _limit, ...pool }: Pool): Pool {
  return pool;
}

function showOne(deps: PoolApiDeps, name: string): PoolView {
  const [pool] = showPools(deps, [name], validTypes(deps.ports.types.all()));
  return pool as PoolView;
}

function findPool(deps: PoolApiDeps, name: string): PoolView {
  assertLoaded(deps);
  const names = poolNames(deps, validTypes(deps.ports.types.all()));
  if (names.includes(name)) return showOne(deps, name);
  throw unknownPool(name, names);
}

async function setTypePaused(
  deps: PoolApiDeps,
  name: string,
  paused: boolean,
  updatedBy: string,
): Promise<TypePauseView> {
  const { ports, named, namedRecords } = deps;
  if (!isTypeName(name)) {
    const message = `${JSON.stringify(name.slice(0, 80))} is not a valid task type name; ${typeNameAdvice}.`;
    throw new BlanketError("FIELD_INVALID", message, { field: "name" });
  }
  // The type may be on a node that is away, and a paused one may have been deleted since.
  const isElsewhere = deps.members.all().some(({ member }) => Object.hasOwn(member.types, name));
  if (!isElsewhere && named.get("pause", name) === undefined) await createTypeApi(deps).type(name);
  const pause = { updatedAt: ports.clock.now(), updatedBy };
  const { before } = await namedRecords.update("pause", name, (known) =>
    paused ? (known ?? pause) : undefined,
  );
  const changed = (before !== undefined) !== paused;
  return { name, paused, changed, unconfirmed: await unconfirmedNodes(deps, name) };
}

/** Each node decides from its own replica, so one that lacks the record has not changed course. */
async function unconfirmedNodes(deps: PoolApiDeps, name: string): Promise<readonly string[]> {
  const { ports, options, replica, members } = deps;
  const record = replica.live(namedId(ports.hash, "pause", name))?.published;
  if (record === undefined) return [];
  const others = members
    .all()
    .map(({ member }) => member.id)
    .filter((id) => id !== options.nodeId && !members.isRetired(id));
  const missed = await Promise.all(
    others.map(async (id) => {
      const stored = members.isAlive(id) && (await storeRecords(members.rpc, id, [record]));
      return stored && stored.ids.length > 0 ? [] : [members.nameOf(id)];
    }),
  );
  return missed.flat().toSorted();
}
