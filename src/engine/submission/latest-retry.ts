import type { Dependency } from "../../core/group/dependency.ts";
import { awaitedRound } from "../../core/group/reopen.ts";
import type { Replica } from "../replica/replica.ts";

/** The newest retry of a dependency that is still awaited, or else the dependency itself. */
export async function latestOf(replica: Replica, dependency: Dependency): Promise<Dependency> {
  if (dependency.ended) return dependency;
  const next = replica.rows.retriedBy(dependency.id);
  const record = next && (await replica.fetch(next));
  if (!record) {
    const own = await replica.fetch(dependency.id);
    return { ...dependency, ...(own && awaitedRound(own)) };
  }
  const { id, origin, boot, seq } = record;
  const { round: _round, ...rest } = dependency;
  return latestOf(replica, { ...rest, id, origin, boot, seq });
}
