// After the faults, a step writes the path of its `creates`, and its record is deleted. Then a
// temporary node joins, which has never seen that record.

import { undefinedIf } from "../../../src/core/errors.ts";
import { isFinal } from "../../../src/core/task/state.ts";
import type { Machine } from "../host/machine.ts";
import { environmentOf } from "../host/program.ts";
import { Finding } from "../judge/finding.ts";
import { orderOf, type Scene, sceneOf } from "../scene.ts";
import { madePath, makerToml } from "../types.ts";
import type { World } from "../world.ts";
import { isSettled } from "./contest.ts";
import type { Users } from "./users.ts";

const tag = "late";
/** Longer than a removed task holds its key. */
const absenceMs = 8 * 24 * 3_600_000;
/** Two rounds of the cleaner. */
const cleaningMs = 125_000;
const patienceMs = 15_000;
/** The others would take too long to simulate for those minutes. */
const machinesMax = 5;

/** Does nothing unless the cluster has settled, and has lost no disk. */
export async function admitLatecomer(world: World, users: Users, isOver: () => boolean) {
  const { chance, history, machines } = world;
  if (machines.length > machinesMax || history.disksLost > 0 || world.isConverted) return;
  if (isOver() || !(await isSettled(world, users, isOver))) return;
  world.hasLatecomer = true;
  const scene = sceneOf(world);
  const host = chance.pick(machines);
  const isHalfWritten = await writePath(scene, host);
  if (isHalfWritten === undefined || isOver()) return;

  const wallTimeMs = 60_000 + chance.below(60_000);
  const late = world.addTemporary(tag, { wallTimeMs, idleTimeoutMs: wallTimeMs });
  late.disk().keyring = host.disk().keyring;
  late.startDaemon();
  await scene.pass(patienceMs, late.isServing);
  await checkWallTime(scene, host, () => late.servingMs() > wallTimeMs / 10);
  if (!isOver()) await checkStep(scene, host, isHalfWritten);
}

/** Returns whether the step has failed, or undefined if it did not run or was not deleted. */
async function writePath(scene: Scene, host: Machine): Promise<boolean | undefined> {
  const { chance, judge, machines, writtenPaths } = scene.world;
  const applied = await scene
    .ask(host, (control) => control.applyType({ name: "maker", toml: makerToml }, "user"))
    .catch(undefinedIf("TASK_UNDECIDED"));
  if (applied === undefined) return;
  const { id, state, step } = await runMaker(scene, host, chance.pick([0, 1, 1]), []);
  if (step === undefined || judge.tasks.of(step).runs.length === 0 || !isFinal(state)) return;
  writtenPaths.add(madePath);
  if (chance.holds(0.5)) {
    judge.tasks.of(id).isRemovalAsked = true;
    await scene.ask(host, (control) => control.remove(id, false));
  }
  for (const { clock } of machines) clock.set(absenceMs);
  const isDeleted = () => machines.every(({ disk }) => disk().get("task", step) === undefined);
  await scene.pass(cleaningMs, isDeleted);
  return isDeleted() ? state !== "SUCCESS" : undefined;
}

async function runMaker(scene: Scene, host: Machine, exitCode: number, tags: readonly string[]) {
  const order = `maker-${scene.world.timeline.now()}`;
  const environment = { ORDER: order, ...environmentOf(50, [exitCode], false) };
  const submission = { type: "maker", tags, files: [], environment };
  const { task } = await scene.ask(host, (control) => control.submit(submission, "user"));
  const { id } = task;
  await scene.pass(patienceMs, () => host.disk().get("task", id)?.decided.value.phase === "CLOSED");
  const { state } = await scene.ask(host, (control) => control.find(id));
  const [step] =
    host
      .disk()
      .rows("task")
      .find(([, { decided }]) => decided.spec.member?.group === id) ?? [];
  return { id, state, step };
}

/** I64 */
async function checkStep(scene: Scene, host: Machine, isHalfWritten: boolean): Promise<void> {
  const { judge, trace } = scene.world;
  const { state, step } = await runMaker(scene, host, 0, [tag]);
  if (state !== "SUCCESS") return;
  const isSkipped = judge.tasks.of(step).runs.length === 0;
  trace.count(tag, isSkipped ? "step skipped by its path" : "half-written path made again");
  if (isSkipped && isHalfWritten)
    judge.find(new Finding("safety", `${step} is skipped by a path whose writer failed (I64)`));
}

/** I65. The node's wall time began before it served, so `isLate` errs on the late side. */
async function checkWallTime(scene: Scene, host: Machine, isLate: () => boolean): Promise<void> {
  const { judge, trace } = scene.world;
  async function starts(order: string): Promise<boolean> {
    const submission = orderOf("contested", order, { tags: [tag] });
    const { task } = await scene.ask(host, (control) => control.submit(submission, "user"));
    const hasStarted = () => judge.tasks.of(task.id).runs.length > 0;
    await scene.pass(3_000, hasStarted);
    return hasStarted();
  }
  await scene.pass(1_000);
  if (await starts("untimed-early")) trace.count(tag, "untimed task starts on a temporary node");
  await scene.pass(patienceMs, isLate);
  if (scene.fault() !== undefined || !isLate() || !(await starts("untimed-late"))) return;
  const fault = `${tag} starts a task without a timeout after a tenth of its wall time (I65)`;
  judge.find(new Finding("safety", fault));
}
