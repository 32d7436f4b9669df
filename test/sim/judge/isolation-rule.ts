import type { TaskRecord } from "../../../src/core/record/record.ts";
import type { Machine } from "../host/machine.ts";

export function isIsolatedOnDisk({ disk }: Machine): boolean {
  return Number(disk().get("meta", "isolation") ?? 0) % 2 === 1;
}

/** I46, for each batch that a machine syncs. No admin ends isolation in these runs. */
export function isolationFault(
  machine: Machine,
  records: readonly TaskRecord[],
): string | undefined {
  if (isIsolatedOnDisk(machine)) {
    const isOpen = machine.isServing() && !machine.hasAccounts;
    return isOpen ? "it runs without accounts, although it has stored the isolation" : undefined;
  }
  const personal = records.find(({ decided }) => decided.spec.account !== undefined);
  return (
    personal && `it has ${personal.id}, the task of a person, but has not stored the isolation`
  );
}
