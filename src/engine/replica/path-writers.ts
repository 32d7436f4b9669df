import type { Writer } from "../../core/output/creates.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { NamedIndex } from "./named-index.ts";
import type { Replica } from "./replica.ts";

export interface WritersDeps {
  readonly ports: Pick<EnginePorts, "hash">;
  readonly replica: Replica;
  readonly named: NamedIndex;
}

/** The tasks that may have written to the path of a `creates`, also removed and deleted ones. */
export function writersOf(deps: WritersDeps, path: string): readonly Writer[] {
  const { rows, removedWriters } = deps.replica;
  const listed = rows.writersOf(path).map(({ account, finishedAt, bucket }) => ({
    account,
    finishedAt,
    isSuccess: bucket === "SUCCESS",
  }));
  const removed = [...removedWriters.values()].filter((one) => one.path === path);
  const { name, pathHash } = placeOf(deps, path);
  const deleted = (deps.named.get("unfinished-paths", name) ?? [])
    .filter((one) => one.pathHash === pathHash)
    .map(({ account, finishedAt }) => ({ account, finishedAt, isSuccess: false }));
  return [...listed, ...removed, ...deleted];
}

/** Named records are never deleted, so all paths share 256 of them. */
export function placeOf({ ports }: WritersDeps, path: string) {
  const hash = ports.hash(path);
  return { name: hash.slice(0, 2), pathHash: hash.slice(2, 18) };
}
