import { epochOf } from "../../../src/core/record/chain.ts";
import type { RegisterState } from "../../../src/core/register/acceptor-state.ts";
import type { Machine } from "../host/machine.ts";
import { orderOf, type Scene } from "../scene.ts";
import type { Plan } from "../world.ts";

/** What happens to a small cluster in the worst order, which chance would take long to hit upon. */
export interface Story extends Plan {
  readonly tell: (scene: Scene) => Promise<void>;
}

/** Long enough that all are fit to vote. */
const settledMs = 20_000;

/** Starts all machines, and gives them once they know each other. */
export async function begin({ world, pass }: Scene): Promise<readonly Machine[]> {
  for (const machine of world.machines) machine.startDaemon();
  await pass(settledMs);
  return world.machines;
}

/** A tag that no machine has: what needs it waits. */
export const nowhere = "nowhere";

/** A task that waits, and is known to all. */
export async function submitWaiting(
  { ask, pass }: Scene,
  machine: Machine,
  submitted = orderOf("plain", "order", { runMs: 3_000 }),
): Promise<string> {
  const submission = { ...submitted, tags: [nowhere] };
  const { task } = await ask(machine, (control) => control.submit(submission, "user"));
  await pass(2_000);
  return task.id;
}

/** There is nothing to resume: the node asks the voters what stands, to be sure of that. */
export function lookClosely(machine: Machine, id: string): void {
  machine.ask((control) => control.resume(id)).catch(() => undefined);
}

/** Whether any command was started. */
export function hasStarted({ world }: Scene): boolean {
  return (world.trace.counts().get("command starts") ?? 0) > 0;
}

/** What a machine has voted on the task at this epoch. */
export function voteOf(machine: Machine, id: string, epoch = 0): RegisterState | undefined {
  return machine.disk().get("register", `${id}/${epoch}`);
}

/** How many epochs of the task a machine knows. */
export function epochsOf(machine: Machine, id: string): number {
  const record = machine.disk().get("task", id);
  return record === undefined ? 0 : epochOf(record) + 1;
}
