import type { TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { gangOf } from "../../core/spec/kinds.ts";
import { currentPreemption } from "../../core/task/preemption.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Replica } from "../replica/replica.ts";

interface PreemptedForDeps {
  readonly ports: Pick<EnginePorts, "clock">;
  readonly replica: Replica;
}

/** From a victim's mark, and again from its end. */
const recentMs = 5_000;

/** Returns a function that lists the waiting tasks for which attempts have just been stopped. */
export function createPreemptedFor({ ports: { clock }, replica }: PreemptedForDeps) {
  const until = new Map<TaskId, number>();

  function forgetOld(): void {
    for (const [id, at] of until) if (at <= clock.monotonic()) until.delete(id);
  }

  replica.onReplaced((record, before) => {
    const preemption = record.preemption && currentPreemption(record);
    if (!preemption || preemption.drain !== undefined) return;
    if (before?.decided.value.phase !== "CLAIMED") return;
    forgetOld();
    until.set(preemption.by, clock.monotonic() + recentMs);
  });

  return (): readonly TaskRecord[] => {
    forgetOld();
    const waiting = [...until.keys()]
      .flatMap((id) => replica.live(id)?.working ?? [])
      .filter(({ decided }) => decided.value.phase === "OPEN");
    return [...new Map(waiting.map((each) => [planIdOf(each), each])).values()];
  };
}

/** That of its gang, if it has one. */
export function planIdOf({ id, decided }: TaskRecord): TaskId {
  return gangOf(decided.spec) ?? id;
}
