import type { TaskEdit } from "../../../src/core/task/edit.ts";
import type { TaskView } from "../../../src/core/task/task-view.ts";
import type { Control } from "../../../src/ports/control/control.ts";
import type { Machine } from "../host/machine.ts";
import type { World } from "../world.ts";
import type { Client } from "./client.ts";

/** Edits a task that really runs, often through several nodes at once. */
export function amendRunning(world: World, client: Client): void {
  const { chance, judge, machines } = world;
  const running = [...judge.tasks.all()].filter(({ runs }) => runs.some(({ end }) => !end));
  if (running.length === 0) return;
  const { id } = chance.pick(running);
  for (let left = 1 + chance.below(3); left > 0; left -= 1) {
    const machine = chance.pick(machines);
    const edit = {
      ...(chance.holds(0.3) && { name: `renamed-${id.slice(0, 8)}` }),
      ...(chance.holds(0.4) && { timeoutMs: chance.pick([0, 500, 5_000, 600_000]) }),
    };
    client.ask(
      machine,
      ["amend", id],
      (control) => amend(world, machine, control, id, edit),
      (task, question) => judge.told(question, task),
    );
  }
}

/** Adds a unique label to the edit, by which the judge recognizes it. */
export async function amend(
  { chance, judge, trace }: World,
  machine: Machine,
  control: Control,
  id: string,
  edit: TaskEdit = {},
): Promise<TaskView> {
  const label = `amend-${chance.below(1e9)}`;
  const task = await control.edit(id, { ...edit, labels: { [label]: "yes" } });
  trace.count(machine.name, "task amended", () => `${id}, ${label}`);
  judge.amended(machine, task, label);
  return task;
}
