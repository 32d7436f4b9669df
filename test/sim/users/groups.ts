import type { RetryOptions } from "../../../src/core/group/view.ts";
import type { ArrayRequest } from "../../../src/core/spec/array.ts";
import type { DependencyRequest } from "../../../src/core/spec/dependency.ts";
import type { Submission } from "../../../src/core/spec/submission.ts";
import type { TaskFilter } from "../../../src/core/task/filter.ts";
import type { TaskView } from "../../../src/core/task/task-view.ts";
import type { Chance } from "../../support/chance.ts";
import { varyingEnvironment } from "../host/program.ts";
import { everyStep } from "../judge/group-rules.ts";
import { pooledTypes } from "../types.ts";
import { commonWorkflows, gatedWorkflows, output, stepsOf } from "../workflows.ts";
import type { World } from "../world.ts";
import type { Client } from "./client.ts";

/**
 * Turns an ordinary submission into an array, a workflow run or a dependent, or several of these.
 */
export function linked(world: World, plain: Submission, known: readonly string[]): Submission {
  const { chance } = world;
  const draw = chance.float();
  const task = {
    ...plain,
    ...(known.length > 0 && chance.holds(0.35) && { after: anyDependencies(chance, known) }),
  };
  if (draw < 0.3) return task;
  const environment = {
    ORDER: plain.environment["ORDER"] ?? "",
    OUTPUT: "yes",
    ...varyingEnvironment(chance.pick([50, 500, 4_000]), chance.pick([0, 0.1, 0.4])),
  };
  if (draw < 0.65) {
    const isPacked = world.hasPacks && !pooledTypes.includes(plain.type) && chance.holds(1 / 3);
    const array = isPacked
      ? packedArray(chance)
      : anyArray(chance, chance.holds(0.01) ? 70 : chance.pick([0, 1, 3, 5, 8]));
    return { ...task, environment, array, ...(chance.holds(0.3) && { outputs: [output.path] }) };
  }
  const isGated = world.hasApprovals && chance.holds(0.4);
  const type = chance.pick(isGated ? gatedWorkflows : commonWorkflows);
  return { ...task, environment, type, ...(chance.holds(0.15) && { array: anyArray(chance, 2) }) };
}

/** Turns most ordinary submissions into gangs. */
export function ganged({ chance }: World, plain: Submission): Submission {
  if (chance.holds(0.3)) return plain;
  const environment = {
    ORDER: plain.environment["ORDER"] ?? "",
    ...varyingEnvironment(chance.pick([50, 500, 2_000]), chance.pick([0, 0, 0.2])),
  };
  const exposed = { ports: ["master"] };
  const shape = chance.pick([
    { gang: 1 },
    { gang: 2 },
    { gang: 2, ...exposed },
    { gang: 3 },
    { gang: 3, ...exposed },
    { gang: 5 },
  ]);
  return { ...plain, environment, ...shape };
}

function anyArray(chance: Chance, total: number): ArrayRequest {
  return {
    items: { kind: "list", items: Array.from({ length: total }, (_, index) => `item-${index}`) },
    ...(chance.holds(0.5) && { maxParallel: 1 + chance.below(3) }),
    ...(chance.holds(0.25) && { maxFailures: 1 + chance.below(2) }),
  };
}

/** About as many packs as other arrays have members. */
function packedArray(chance: Chance): ArrayRequest {
  const pack = chance.pick([2, 7, "auto"] as const);
  return {
    ...anyArray(chance, chance.pick(pack === 2 ? [1, 5, 8] : [5, 14, 30])),
    pack,
    ...(chance.holds(0.4) && { maxFailures: 1 }),
  };
}

function anyDependencies(chance: Chance, known: readonly string[]): readonly DependencyRequest[] {
  const ids = Array.from({ length: 1 + chance.below(3) }, () => chance.pick(known.slice(-6)));
  return [...new Set(ids)].map((task) => ({
    task,
    on: chance.pick(["success", "success", "always", "failure"] as const),
  }));
}

/** A user looks at a list, and retries a group that did not succeed or stops a member or run. */
export function tendGroups(world: World, client: Client): void {
  const { chance, judge, machines, trace } = world;
  if (world.hasApprovals && chance.holds(0.3)) {
    pickFrom(world, client, { states: ["SUCCESS", "ERROR", "STOPPED"] }, (task) => {
      if (task.group !== null) retryWithChange(world, client, task);
    });
    return;
  }
  if (chance.holds(0.8)) {
    pickFrom(world, client, { states: ["ERROR", "STOPPED"] }, ({ id, group, defaultEnv }) => {
      if (group === null) return;
      // A group that never started is copied instead.
      judge.retried(defaultEnv["ORDER"] ?? "");
      client.ask(
        chance.pick(machines),
        ["retry", id],
        (control) => control.retry(id, "user"),
        (task, question) => {
          if (task.id === id) trace.count(question.machine.name, "group reopened", () => id);
          judge.told(question, task);
        },
      );
    });
    return;
  }
  pickFrom(world, client, { members: true }, ({ id, parent, group }) => {
    if (parent === null && group === null) return;
    judge.tasks.of(id).isStopAsked = true;
    client.ask(
      chance.pick(machines),
      ["cancel", id],
      (control) => (group ? control.teardown(id) : control.cancel(id)),
      (task, question) => judge.told(question, task),
    );
  });
}

/** A new variable repeats everything, `from` a step and those below it, and a priority nothing. */
function retryWithChange(world: World, client: Client, { id, type, defaultEnv }: TaskView): void {
  const { chance, judge, machines, trace } = world;
  const order = defaultEnv["ORDER"] ?? "";
  const isWorkflow = [...commonWorkflows, ...gatedWorkflows].includes(type);
  const kind = chance.pick(["variable", "priority", isWorkflow ? "from" : "variable"] as const);
  const mark = `change-${chance.below(1e12)}`;
  let options: RetryOptions = { edit: { priority: chance.below(3) } };
  if (kind === "variable") {
    options = { edit: { environment: { CHANGE: mark } } };
    judge.groups.rerunAsked(order, everyStep);
  } else if (kind === "from") {
    const { name } = chance.pick(stepsOf(type));
    options = { from: [name] };
    judge.groups.rerunAsked(order, name);
  }
  judge.retried(order);
  client.ask(
    chance.pick(machines),
    [`retry with ${kind}`, id],
    (control) => control.retry(id, "user", false, undefined, options),
    (task, question) => {
      trace.count(question.machine.name, "group retried with a change", () => `${id}, ${mark}`);
      if (kind === "variable") judge.marked(question.machine, task, mark);
      judge.told(question, task);
    },
  );
}

function pickFrom(
  { chance, judge, machines }: World,
  client: Client,
  filter: TaskFilter,
  picked: (task: TaskView) => void,
): void {
  client.ask(
    chance.pick(machines),
    ["list", "some"],
    (control) => control.list(filter, { limit: 10, offset: 0, newestFirst: true }),
    (tasks, question) => {
      for (const task of tasks) judge.told(question, task);
      if (tasks.length > 0) picked(chance.pick(tasks));
    },
  );
}
