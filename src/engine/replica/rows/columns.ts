import type { TaskId } from "../../../core/ids.ts";
import {
  createIdTable,
  type PackedId,
  unpackId,
  withRoom,
} from "../../../core/reconcile/id-table.ts";
import type { TaskRecord } from "../../../core/record/record.ts";
import { parseShape, type Row, type RowFacts, type Shape } from "./row.ts";

/** Size limit of the cache through which tasks share a shape. It starts anew when it is full. */
const sharedShapesMax = 1_000;

/** The places of a slot's values in `numbers`. */
const [createdAt, finishedAt, leavesAt, memberIndex, cpuMs, gpuMs, width] = [0, 1, 2, 3, 4, 5, 6];

/** The rows of all tasks, stored by column, so that an ended task needs no object of its own. */
export class Columns {
  readonly ids = createIdTable();
  /** By slot. */
  readonly records = new Map<number, TaskRecord>();
  readonly #shapes: (Shape | undefined)[] = [];
  readonly #shared = new Map<string, Shape>();
  #numbers = new Float64Array(0);

  set(slot: number, facts: RowFacts): void {
    const at = slot * width;
    this.#numbers = withRoom(this.#numbers, at + width);
    this.#numbers[at + createdAt] = facts.createdAt;
    this.#numbers[at + finishedAt] = facts.finishedAt;
    this.#numbers[at + leavesAt] = facts.leavesAt;
    this.#numbers[at + memberIndex] = facts.memberIndex;
    this.#numbers[at + cpuMs] = facts.cpuMs;
    this.#numbers[at + gpuMs] = facts.gpuMs;
    this.#shapes[slot] = this.#shared.get(facts.shape) ?? this.#share(facts.shape);
  }

  remove(slot: number): void {
    this.ids.remove(slot);
    this.records.delete(slot);
    this.#shapes[slot] = undefined;
  }

  /** All slots in use, oldest task first. */
  sortedSlots(): readonly number[] {
    const slots: number[] = [];
    this.#shapes.forEach((shape, slot) => shape && slots.push(slot));
    return slots.toSorted(this.compare);
  }

  shapeAt(slot: number): Shape {
    return this.#shapes[slot] as Shape;
  }

  finishedAt(slot: number): number {
    return this.#number(slot, finishedAt);
  }

  leavesAt(slot: number): number {
    return this.#number(slot, leavesAt);
  }

  rowAt(slot: number): Row {
    const record = this.records.get(slot);
    return new Snapshot(
      record?.id ?? this.ids.packedAt(slot),
      this.shapeAt(slot),
      record,
      this.#numbers,
      slot * width,
    );
  }

  /** Orders two slots like `comparePositions`. */
  readonly compare = (a: number, b: number): number => {
    const [first, second] = [this.#number(a, createdAt), this.#number(b, createdAt)];
    if (first === second) return this.ids.compare(a, b);
    return first < second ? -1 : 1;
  };

  #number(slot: number, place: number): number {
    return this.#numbers[slot * width + place] ?? 0;
  }

  #share(text: string): Shape {
    if (this.#shared.size >= sharedShapesMax) this.#shared.clear();
    const shape = parseShape(text);
    this.#shared.set(text, shape);
    return shape;
  }
}

/** It builds its id and details on first use, because a filter rejects most rows without them. */
class Snapshot implements Row {
  readonly createdAt: number;
  readonly finishedAt: number;
  readonly leavesAt: number;
  readonly cpuMs: number;
  readonly gpuMs: number;
  readonly record: TaskRecord | undefined;
  readonly #memberIndex: number;
  readonly #shape: Shape;
  #id: PackedId;
  #details: Row["details"];

  constructor(
    id: PackedId,
    shape: Shape,
    record: Row["record"],
    numbers: Float64Array,
    at: number,
  ) {
    this.createdAt = numbers[at + createdAt] ?? 0;
    this.finishedAt = numbers[at + finishedAt] ?? 0;
    this.leavesAt = numbers[at + leavesAt] ?? 0;
    this.cpuMs = numbers[at + cpuMs] ?? 0;
    this.gpuMs = numbers[at + gpuMs] ?? 0;
    this.record = record;
    this.#memberIndex = numbers[at + memberIndex] ?? 0;
    this.#shape = shape;
    this.#id = id;
  }

  get id(): TaskId {
    return (this.#id = unpackId(this.#id));
  }

  get details(): Row["details"] {
    const { details } = this.#shape;
    if (details?.member === undefined || this.#memberIndex < 0) return details;
    return (this.#details ??= {
      ...details,
      member: { ...details.member, index: this.#memberIndex },
    });
  }

  get bucket(): Row["bucket"] {
    return this.#shape.bucket;
  }

  get type(): string {
    return this.#shape.type;
  }

  get tags(): readonly string[] {
    return this.#shape.tags;
  }

  get node(): Row["node"] {
    return this.#shape.node;
  }

  get specOwner(): string {
    return this.#shape.specOwner;
  }

  get account(): Row["account"] {
    return this.#shape.account;
  }

  get emptyWith(): Row["emptyWith"] {
    return this.#shape.emptyWith;
  }

  get blobs(): readonly string[] {
    return this.#shape.blobs;
  }
}
