import type { NodeId } from "../../../src/core/ids.ts";
import type { TaskRecord } from "../../../src/core/record/record.ts";
import type { StoreOperation } from "../../../src/ports/store.ts";
import type { Machine } from "../host/machine.ts";
import type { TaskBook } from "./task-facts.ts";

/**
 * A daemon that is stopped together with its tasks may cancel those that it has claimed. That
 * excuses no task of another node, and none that the machine claims after its restart.
 */
export function createShutdowns(tasks: TaskBook) {
  const stopping = new Map<NodeId, { readonly machine: Machine; readonly daemon: number }>();

  function note({ id, decided: { value } }: TaskRecord): void {
    const owner = value.phase === "CLAIMED" ? stopping.get(value.owner) : undefined;
    if (owner && owner.machine.daemons() === owner.daemon) tasks.of(id).isStopAsked = true;
  }

  return {
    begin(machine: Machine): void {
      stopping.set(machine.nodeId(), { machine, daemon: machine.daemons() });
      for (const [, record] of machine.disk().rows("task")) note(record);
    },
    /** A claim that was under way reaches a disk after the shutdown has begun. */
    synced(operations: readonly StoreOperation[]): void {
      for (const each of operations) {
        if (each.table === "task" && each.kind !== "delete") note(each.value);
      }
    },
  };
}
