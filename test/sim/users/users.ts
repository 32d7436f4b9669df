import type { TaskId } from "../../../src/core/ids.ts";
import type { TaskView } from "../../../src/core/task/task-view.ts";
import type { Control } from "../../../src/ports/control/control.ts";
import type { Machine } from "../host/machine.ts";
import { uploadsFault } from "../judge/transfer-rules.ts";
import { simTypes } from "../types.ts";
import type { World } from "../world.ts";
import { amendRunning } from "./amendments.ts";
import { createClient, type Client } from "./client.ts";
import { createHookSender } from "./hooks.ts";
import { createOperator, type Operator } from "./operator.ts";
import { readResults } from "./reads.ts";
import { createSubmissions, type Submissions, type Variation } from "./submissions.ts";
import { submitWhole } from "./uploads.ts";

/** People and programs that use a cluster through any of its nodes. */
export interface Users {
  readonly client: Client;
  readonly operator: Operator;
  /** One of them does something. */
  act(): void;
}

/** A task that users have heard of. */
interface KnownTask {
  readonly id: string;
  readonly order: string;
}

interface State {
  readonly world: World;
  readonly client: Client;
  readonly operator: Operator;
  readonly submissions: Submissions;
  readonly known: KnownTask[];
  /** Edits asked for so far: each leaves its own mark. */
  edits: number;
}

const actions: readonly (readonly [weight: number, act: (state: State) => void])[] = [
  [40, submit],
  [6, submitMany],
  [10, cancel],
  [4, pause],
  [4, resume],
  [8, edit],
  [3, remove],
  [4, retry],
  [10, find],
  [4, list],
  [4, wait],
  [3, ({ world, client, known }) => readResults(world, client, known.slice(-12))],
  [2, checkpoint],
  [1, ({ operator }) => operator.cordon()],
  [2, ({ operator }) => operator.removeLost()],
  [4, ({ operator }) => operator.force()],
];

const weights = actions.reduce((sum, [weight]) => sum + weight, 0);

export function createUsers(world: World, vary?: Variation, types = simTypes): Users {
  const client = createClient(world);
  const operator = createOperator(world, client);
  const state: State = {
    world,
    client,
    operator,
    submissions: createSubmissions(world, vary, types),
    known: [],
    edits: 0,
  };
  const sendEvent = createHookSender(world, client, (task) => state.known.push(task));
  return {
    client,
    operator,
    act() {
      if (world.hasPreemption && world.chance.holds(0.2)) cancelPreemption(state);
      if (world.hasHook && world.chance.holds(0.2)) return sendEvent();
      if (world.hasAmendments && world.chance.holds(0.3)) amendRunning(world, client);
      let left = world.chance.below(weights);
      for (const [weight, act] of actions) {
        left -= weight;
        if (left < 0) return act(state);
      }
    },
  };
}

/** To one node; where there is a key, often to others at the same time, or twice to that one. */
function submit({ world, client, submissions, known }: State): void {
  const { chance, judge, machines, trace } = world;
  const machine = chance.pick(machines);
  const submission = submissions.next(known);
  const order = submission.environment["ORDER"] ?? "";
  const others = submission.key === undefined ? [] : machines;
  for (const node of [machine, ...others.filter(() => chance.holds(0.4))]) {
    client.ask(
      node,
      ["submit", `${submission.type}, ${order}`],
      (control) => submitWhole(world, node, control, submission),
      ({ task, created }, question) => {
        // 202: its key can't be decided now, and nothing is promised.
        if (task.state === "HELD") return;
        trace.count(node.name, "task accepted", () => task.id);
        known.push({ id: task.id, order });
        judge.accepted(question, task, order);
        const hashes = created ? submission.files.map(({ sha256 }) => sha256) : [];
        judge.hold(`${node.name} accepts ${task.id}`, () =>
          uploadsFault(world, node, task.id, hashes),
        );
      },
    );
  }
}

function submitMany(state: State): void {
  for (let left = 2 + state.world.chance.below(12); left > 0; left -= 1) submit(state);
}

/** Asks any node about a task, of the latest ones mostly. */
function askAbout(
  { world, client, known }: State,
  verb: string,
  act: (control: Control, id: string, node: Machine) => Promise<TaskView>,
  answered: (task: TaskView, node: Machine) => void = () => undefined,
): KnownTask | undefined {
  const { chance } = world;
  const among = chance.holds(0.7) ? known.slice(-8) : known;
  if (among.length === 0) return undefined;
  const task = chance.pick(among);
  const machine = chance.pick(world.machines);
  client.ask(
    machine,
    [verb, task.id],
    (control) => act(control, task.id, machine),
    (shown, question) => {
      world.judge.told(question, shown);
      answered(shown, machine);
    },
  );
  return task;
}

function cancel(state: State): void {
  askAbout(state, "cancel", (control, id) => {
    state.world.judge.tasks.of(id).isStopAsked = true;
    return control.cancel(id);
  });
}

/** Cancels either side of a preemption that is under way. */
function cancelPreemption(state: State): void {
  const { tasks } = state.world.judge;
  const ids = [...tasks.all()].flatMap(({ id, runs }) =>
    runs.flatMap(({ preemptedBy, end }) => (preemptedBy && !end ? [id, preemptedBy] : [])),
  );
  cancel({ ...state, known: state.known.filter(({ id }) => ids.includes(id)) });
}

function pause(state: State): void {
  const { tasks } = state.world.judge;
  let resumesBefore = 0;
  askAbout(
    state,
    "pause",
    (control, id) => {
      resumesBefore = tasks.of(id).resumes;
      return control.pause(id);
    },
    (task, node) => {
      const { resumes, openResumes } = tasks.of(task.id);
      if (resumes === resumesBefore && openResumes === 0) state.world.judge.paused(node, task);
    },
  );
}

function resume(state: State): void {
  askAbout(state, "resume", (control, id) => {
    const facts = state.world.judge.tasks.of(id);
    facts.resumes += 1;
    facts.openResumes += 1;
    facts.isPaused = false;
    return control.resume(id).finally(() => (facts.openResumes -= 1));
  });
}

function edit(state: State): void {
  const { chance, judge } = state.world;
  state.edits += 1;
  const mark = `edit-${state.edits}`;
  const wanted = {
    environment: { EDIT: mark },
    ...(chance.holds(0.3) ? { priority: chance.below(3) } : {}),
    ...(chance.holds(0.1) ? { tags: [] } : {}),
  };
  askAbout(
    state,
    "edit",
    (control, id, node) =>
      control.edit(id, wanted).catch((error: unknown) => {
        judge.editRefused(node, id, mark, error);
        throw error;
      }),
    (task, node) => judge.edited(node, task, mark),
  );
}

function remove(state: State): void {
  const { tasks } = state.world.judge;
  askAbout(
    state,
    "remove",
    (control, id) => {
      const facts = tasks.of(id);
      facts.isStopAsked = true;
      facts.isRemovalAsked = true;
      return control.remove(id);
    },
    ({ id }) => {
      tasks.of(id).isRemoved = true;
    },
  );
}

function retry(state: State): void {
  const { known, world } = state;
  const of = askAbout(
    state,
    "retry",
    (control, id) => control.retry(id, "user"),
    ({ id }) => {
      if (of !== undefined) known.push({ ...of, id });
    },
  );
  if (of !== undefined) world.judge.retried(of.order);
}

function find(state: State): void {
  askAbout(state, "find", (control, id) => control.find(id));
}

function checkpoint(state: State): void {
  const text = `at ${state.world.timeline.now()}`;
  askAbout(state, "checkpoint", (control, id) => control.checkpoint(id, text));
}

function wait(state: State): void {
  const { signal } = new AbortController();
  askAbout(state, "wait", async (control, id) => {
    const found = await control.find(id);
    return control.wait(found.id as TaskId, signal);
  });
}

function list({ world, client }: State): void {
  const machine = world.chance.pick(world.machines);
  const page = { limit: 20, offset: 0, newestFirst: true };
  client.ask(
    machine,
    ["list", "some"],
    (control) => control.list({}, page),
    (tasks, question) => {
      for (const task of tasks) world.judge.told(question, task);
      if (tasks.some(({ cause }) => cause === "gpu-cap"))
        world.trace.count(machine.name, "held by the GPU cap");
    },
  );
}
