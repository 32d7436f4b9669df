import type { MembersView } from "../../core/group/view.ts";
import type { TaskId } from "../../core/ids.ts";
import { mapConcurrent } from "../../core/map-concurrent.ts";
import type { Environment } from "../../core/task-type/environment.ts";
import { finalOutcome } from "../../core/task/late-outcome.ts";
import { isFinal } from "../../core/task/state.ts";
import { shownResult } from "../../core/task/to-view.ts";
import { readResults } from "../groups/packs/data.ts";
import { listItems } from "./list-items.ts";
import type { ItemsDeps } from "./read-pack.ts";

type ResultAt = (index: number) => Environment | null | undefined;

/** The results of a pack may take a request to another node. */
const readsAtOnce = 8;

/** Adds the results of the members that have ended. @throws NODE_SYNCING, NODE_AWAY, FILES_GONE */
export async function withResults(given: ItemsDeps, view: MembersView): Promise<MembersView> {
  const deps = { ...given, sources: new Map() };
  const ids = view.members.flatMap(({ task, state }) => (task && isFinal(state) ? task : []));
  const byTask = new Map<string | null, ResultAt>();
  await mapConcurrent([...new Set(ids)], readsAtOnce, async (id) => {
    byTask.set(id, await resultsOf(deps, id as TaskId));
  });
  const members = view.members.map((member) => {
    const result = isFinal(member.state) && byTask.get(member.task)?.(member.index);
    return result ? { ...member, result } : member;
  });
  return { ...view, members };
}

async function resultsOf(deps: ItemsDeps, id: TaskId): Promise<ResultAt> {
  const record = await deps.replica.fetch(id);
  if (record === undefined) return () => undefined;
  const outcome = finalOutcome(record);
  if (record.decided.spec.member?.pack === undefined)
    return () => shownResult(record, outcome?.result);
  if (outcome !== undefined) {
    const stored = await readResults(deps, outcome.pack?.results);
    return (index) => shownResult(record, stored[index]);
  }
  const items = await listItems(deps, record);
  const reported = new Map(items.map(({ index, result }) => [index, result]));
  return (index) => reported.get(index);
}
