import type { HostStatus } from "../../ports/control/status.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Row } from "../replica/rows/row.ts";
import type { LocalResults } from "./local-results.ts";

export interface ResultsQuotaDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly localResults: LocalResults;
}

/** No results can take more than this. */
export function diskUsed({ disk, diskUsedBytes }: HostStatus): number {
  if (disk.totalBytes === 0) return Infinity;
  return diskUsedBytes ?? disk.totalBytes - disk.freeBytes;
}

/** Enforces `max_bytes` of each type, and then that of the node. Without one, it reads nothing. */
export async function enforceResultsQuotas(deps: ResultsQuotaDeps): Promise<void> {
  const { ports, options, localResults } = deps;
  if (!localResults.areKnown()) return;
  for (const { name, type } of ports.types.all()) {
    const bytesMax = type?.retention.bytesMax;
    if (bytesMax === undefined) continue;
    const rows = (await localResults.list()).filter((row) => row.type === name);
    await enforce(localResults, rows, bytesMax);
  }
  const { bytesMax = Infinity } = options.retention;
  if (diskUsed(ports.host()) > bytesMax)
    await enforce(localResults, await localResults.list(), bytesMax);
}

/** Deletes the oldest first. The newest stays even if it alone exceeds the quota. */
async function enforce(results: LocalResults, rows: readonly Row[], bytesMax: number) {
  let excessBytes = -bytesMax;
  for (const { id } of rows) excessBytes += await results.bytesOf(id);
  for (const row of rows.slice(0, -1)) {
    if (excessBytes <= 0) return;
    excessBytes -= await results.bytesOf(row.id);
    await results.remove(row, "quota");
  }
}
