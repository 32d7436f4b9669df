import { currentValue } from "../../core/backup/restored.ts";
import { BlanketError } from "../../core/errors.ts";
import { hexOf, type TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { mapConcurrent } from "../../core/map-concurrent.ts";
import { awaitsResume } from "../../core/register/value.ts";
import { withSettings } from "../../core/schedule/change.ts";
import { isGroup } from "../../core/spec/kinds.ts";
import { assertReady } from "../base/session.ts";
import type { ProposeDeps } from "../groups/propose.ts";
import { refusal } from "./phase.ts";
import { type RestoreDeps, setPhase } from "./restore.ts";
import { syncWithAll } from "./snapshot.ts";

type ResumeDeps = RestoreDeps & ProposeDeps;

const triesMax = 4;

/** Tasks come first, so that a schedule's next tick does not find its restored run still paused. */
export async function resumeRestore(deps: ResumeDeps, by: string) {
  const { ports, replica, named, namedRecords, scheduleClock } = deps;
  assertReady(deps);
  await syncWithAll(deps);
  const restore = named.get("restore", "");
  if (restore === undefined)
    throw refusal("this cluster was not restored from a backup; run `blanket restore FILE` first.");
  if (restore.phase === "loading")
    throw refusal("the restore is incomplete; run `blanket restore FILE` again first.");
  const records = Array.from(replica.liveTasks(), ({ working }) => working).filter(({ decided }) =>
    awaitsResume(decided.value),
  );
  let tasks = 0;
  // Groups come last, so that each finds all of its members ready.
  for (const areGroups of [false, true]) {
    const some = records.filter(({ decided }) => isGroup(decided.spec) === areGroups);
    const resumed = await mapConcurrent(some, limits.bulkAtOnceMax, ({ id }) => resume(deps, id));
    tasks += resumed.filter(Boolean).length;
  }
  const schedules = named.all("schedule").filter(({ value }) => value.isRestored);
  for (const { name } of schedules) {
    await namedRecords.update("schedule", name, (before) => {
      if (before?.isRestored !== true) return before;
      const facts = {
        name,
        by,
        now: scheduleClock.changeTime(name),
        timetable: ports.calendar.timetable,
      };
      return withSettings(before, { definition: before.definition, paused: false }, facts);
    });
  }
  await setPhase(deps, restore.backupAt, "resumed");
  return { tasks, schedules: schedules.length };
}

/** Removes the mark, and the pause unless a user had set it. Returns whether the task may run. */
async function resume(deps: ResumeDeps, id: TaskId): Promise<boolean> {
  const { ports, replica, decisions, picker } = deps;
  for (let tries = 0; tries < triesMax; tries += 1) {
    const task = replica.live(id);
    if (task === undefined || task.working.forced) return false;
    const value = currentValue(task.working);
    if (value.phase !== "OPEN" || value.restored === undefined) return false;
    const { rev, specHash } = value;
    const paused = value.restored === "paused";
    const op = hexOf(ports.random.bytes(8));
    const result = await decisions.decide(task, {
      command: { kind: "edit", op, rev, specHash, paused, endsRestore: true },
      content: { hash: specHash, spec: task.working.decided.spec },
    });
    picker.withdraw(id);
    picker.reconsider(id);
    if (result.kind === "decided" && result.applied) return !paused;
  }
  const message = `the voters of ${id} did not agree to resume it; run \`blanket restore --resume\` again.`;
  throw new BlanketError("TASK_UNDECIDED", message, { id });
}
