import type { TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Replica } from "./replica.ts";

interface ReadRecordsDeps {
  readonly ports: EnginePorts;
  readonly replica: Replica;
}

/** Reads the stored records of these tasks, including removed ones. Skips unknown ids. */
export async function readRecords(
  { replica, ports }: ReadRecordsDeps,
  ids: readonly TaskId[],
): Promise<readonly TaskRecord[]> {
  const live = ids.map((id) => replica.live(id)?.published);
  const missing = ids.filter((_, index) => live[index] === undefined);
  const read = missing.length === 0 ? [] : await ports.store.getMany("task", missing);
  return [...live, ...read].filter((record) => record !== undefined);
}
