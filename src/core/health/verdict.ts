import type { NodeId } from "../ids.ts";
import type { TaskRecord } from "../record/record.ts";
import type { Outcome, Value } from "../register/value.ts";
import { isSensor } from "../spec/spec.ts";

/** The end of one attempt. */
export interface Verdict {
  readonly attempt: number;
  readonly node: NodeId;
  readonly outcome: Outcome;
}

/** The attempt whose end `record` shows and `before` does not, if its node is known. */
export function newVerdict(record: TaskRecord, before?: TaskRecord): Verdict | undefined {
  const { value } = record.decided;
  const old = before?.decided.value;
  const attempt = value.n;
  if (value.phase === "CLOSED") {
    const { owner: node, outcome } = value;
    const isNew = value.why === "done" && old?.phase !== "CLOSED";
    return isNew && node && outcome ? { attempt, node, outcome } : undefined;
  }
  const outcome = record.ended[attempt];
  if (outcome === undefined || before?.ended[attempt] !== undefined) return undefined;
  const node = record.started[attempt]?.node ?? ownerOf(old, attempt);
  return node === undefined ? undefined : { attempt, node, outcome };
}

function ownerOf(value: Value | undefined, attempt: number): NodeId | undefined {
  return value?.phase === "CLAIMED" && value.n === attempt ? value.owner : undefined;
}

/** A sensor's check that exits with an error only says "not yet". */
export function isFailure({ decided }: TaskRecord, { kind }: Outcome): boolean {
  return (kind === "error" || kind === "timedout") && !isSensor(decided.spec.retry);
}

/** A task whose `creates` path exists succeeds without running, which proves nothing. */
export function isSuccess({ started }: TaskRecord, { attempt, outcome }: Verdict): boolean {
  return outcome.kind === "success" && (attempt in started || outcome.exitCode !== undefined);
}

/** Enough to tell commands apart, and bounds the memory of a breaker. */
const commandCharactersMax = 500;

/**
 * Labels that tasks share if they do similar work. The type of `blanket run` runs any command, so
 * two of its tasks must also have the same command, or come from the same submitter and node.
 */
export function marksOf({ decided: { spec }, origin }: TaskRecord): readonly string[] {
  const work = JSON.stringify([spec.tags, spec.step, spec.driver, spec.image]);
  const command = spec.environment["DEFAULT_COMMAND"]?.slice(0, commandCharactersMax);
  if (command === undefined) return [work];
  return [`${work} runs ${command}`, `${work} from ${origin} ${spec.submittedBy}`];
}
