import { orderIn } from "../../../core/cleanup/order.ts";
import type { TaskId } from "../../../core/ids.ts";
import { type Digest, recordDigest } from "../../../core/reconcile/digest.ts";
import { traitsOf } from "../../../core/record/kind.ts";
import type { TaskRecord } from "../../../core/record/record.ts";
import { isGroup } from "../../../core/spec/kinds.ts";
import { type TaskTimes, timesOf } from "../../../core/stats/count-record.ts";
import type { EndKind } from "../../../core/stats/view.ts";
import type { SummaryBlock } from "../../../core/store/tables.ts";
import { finishedAt } from "../../../core/task/leaves-at.ts";
import { type RowFacts, rowFactsOf } from "../rows/row.ts";

/** Raise it when a summary's contents or their meaning change. Nodes then rebuild theirs. */
export const summaryFormat = 6;

/** All that a start takes from the record of an ordinary ended task. */
export interface Summary {
  readonly id: TaskId;
  readonly type: string;
  readonly digest: Digest;
  readonly row: RowFacts;
  readonly times: TaskTimes;
}

/** Undefined if a start needs the whole record, for example because it may owe a message. */
export function summaryOf(id: TaskId, record: TaskRecord): Summary | undefined {
  const { value, spec } = record.decided;
  if (finishedAt(record) <= 0 || record.removed || !traitsOf(record).isListed) return undefined;
  const mayOwe = (spec.notify ?? spec.publishTo ?? spec.named ?? orderIn(value)) !== undefined;
  if (mayOwe || isGroup(spec)) return undefined;
  const [digest, row, times] = [recordDigest(record), rowFactsOf(record), timesOf(record)];
  return { id, type: spec.type, digest, row, times };
}

export function packBlock(summaries: readonly Summary[]): SummaryBlock {
  const texts = new Map<string, number>();
  function placeOf(text: string): number {
    if (!texts.has(text)) texts.set(text, texts.size);
    return texts.get(text) ?? 0;
  }
  const numbers: number[] = [];
  for (const { type, digest, row, times } of summaries) {
    numbers.push(row.createdAt, placeOf(type), digest.high, digest.low);
    numbers.push(row.finishedAt, row.leavesAt, row.memberIndex, placeOf(row.shape));
    numbers.push(row.cpuMs, row.gpuMs);
    numbers.push(times.dueAt, times.leftAt, times.waitedUntil, times.ranFrom, times.endedAt);
    numbers.push(placeOf(times.end ?? ""));
  }
  return { ids: summaries.map(({ id }) => id), texts: [...texts.keys()], numbers };
}

export function unpackBlock({ ids, texts, numbers }: SummaryBlock): readonly Summary[] {
  let place = 0;
  const next = (): number => numbers[place++] ?? 0;
  const nextText = (): string => texts[next()] ?? "";
  return ids.map((id) => {
    const createdAt = next();
    return {
      id,
      type: nextText(),
      digest: { high: next(), low: next() },
      row: {
        createdAt,
        finishedAt: next(),
        leavesAt: next(),
        memberIndex: next(),
        shape: nextText(),
        cpuMs: next(),
        gpuMs: next(),
      },
      times: {
        createdAt,
        dueAt: next(),
        leftAt: next(),
        waitedUntil: next(),
        ranFrom: next(),
        endedAt: next(),
        end: nextText() as EndKind,
      },
    };
  });
}
