import type { TaskId } from "../../../core/ids.ts";
import { createIdTable, withRoom } from "../../../core/reconcile/id-table.ts";
import type { StoreOperation } from "../../../ports/store.ts";
import { packBlock, type Summary } from "./summary.ts";

/**
 * The contents of the tables `summary` and `changed` once all writes so far are on disk. Change it
 * only together with the call of `store.write`, with no await between them. The disk always holds a
 * prefix of those calls, so these rules hold after a crash at any moment:
 *
 * - Every stored task has a current summary, or a mark in `changed`. The mark takes precedence.
 * - A task is in at most one block.
 */
export class Ledger {
  /** The marked tasks. Until `isKept` is set, no marks are written and this has all tasks. */
  readonly changed = new Set<TaskId>();
  /** The marked tasks that need no mark: they have this summary, or were deleted. */
  readonly settled = new Map<TaskId, Summary | undefined>();
  isKept = false;
  /** Set if the ledger may differ from the disk. The next start then reads all records. */
  isAbandoned = false;
  isPacking = false;
  /** The number of stored blocks. */
  blocks = 0;
  #nextBlock = 0;
  readonly #ids = createIdTable();
  /** By slot of `#ids`. */
  #blockNumbers = new Int32Array(0);

  blockOf(id: TaskId): number | undefined {
    const slot = this.#ids.find(id);
    return slot < 0 ? undefined : this.#blockNumbers[slot];
  }

  /** Notes a block that is on disk. Call `noteTask` for each of its tasks. */
  noteBlock(number: number): void {
    this.blocks += 1;
    this.#nextBlock = Math.max(this.#nextBlock, number + 1);
  }

  noteTask(id: TaskId, block: number): void {
    const slot = this.#ids.add(id);
    this.#blockNumbers = withRoom(this.#blockNumbers, slot + 1);
    this.#blockNumbers[slot] = block;
  }

  addBlock(summaries: readonly Summary[]): StoreOperation {
    const [number, value] = [this.#nextBlock, packBlock(summaries)];
    this.noteBlock(number);
    for (const id of value.ids) this.noteTask(id, number);
    return { kind: "put", table: "summary", key: blockKey(number), value };
  }

  /** Rewrites a block without its marked tasks. */
  purgeBlock(number: number, summaries: readonly Summary[]): StoreOperation {
    const current = summaries.filter(({ id }) => !this.changed.has(id));
    for (const { id } of summaries) if (this.changed.has(id)) this.#ids.remove(this.#ids.find(id));
    const key = blockKey(number);
    if (current.length > 0)
      return { kind: "put", table: "summary", key, value: packBlock(current) };
    this.blocks -= 1;
    return { kind: "delete", table: "summary", key };
  }

  /** Moves up to `count` settled tasks that are in no block to a new one, and unmarks them. */
  settle(count: number): readonly StoreOperation[] {
    const operations: StoreOperation[] = [];
    const summaries: Summary[] = [];
    for (const [id, summary] of this.settled) {
      if (this.blockOf(id) !== undefined) continue;
      this.settled.delete(id);
      this.changed.delete(id);
      if (summary !== undefined) summaries.push(summary);
      if (operations.push({ kind: "delete", table: "changed", key: id }) >= count) break;
    }
    return summaries.length === 0 ? operations : [...operations, this.addBlock(summaries)];
  }
}

/** Padded, so that a scan returns the blocks in the order in which they were written. */
export function blockKey(number: number): string {
  return String(number).padStart(10, "0");
}

export function markOf(id: TaskId): StoreOperation {
  return { kind: "put", table: "changed", key: id, value: 1 };
}

/** An empty stamp says that the two tables may have rows, which must not be used. */
export function stampOf(value: string): StoreOperation {
  return { kind: "put", table: "meta", key: "summaries", value };
}
