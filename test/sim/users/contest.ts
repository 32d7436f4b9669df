// After the faults, one large task competes with a stream of small ones that never runs dry.

import type { NodeView } from "../../../src/core/membership/node-view.ts";
import type { Submission } from "../../../src/core/spec/submission.ts";
import { holderOf } from "../cluster.ts";
import { unhurried } from "../host/program.ts";
import { Finding } from "../judge/finding.ts";
import {
  type Contestants,
  createPlacementRule,
  hasStarted,
  idleMsMax,
} from "../judge/placement-rules.ts";
import { listed } from "../rest.ts";
import { orderOf } from "../scene.ts";
import { passTime } from "../turns.ts";
import type { World } from "../world.ts";
import { submitWhole } from "./uploads.ts";
import type { Users } from "./users.ts";

/** A blocker is a small task that also takes most of another resource, so each machine gets one. */
const sizes = [
  { small: { cpus: 1_000 }, blocker: { cpus: 1_000, memory: 3e9 }, large: { cpus: 2_000 } },
  { small: { memory: 2e9 }, blocker: { memory: 2e9, cpus: 1_500 }, large: { memory: 4e9 } },
  { small: { gpus: 1 }, blocker: { gpus: 1, cpus: 1_500 }, large: { gpus: 2 } },
];

/** Each task runs for between half of its maximum and all of it. */
const runMsMax = { small: 8_000, blocker: 16_000, large: 500 };
/** Fair share may let the stream go first until the blockers have ended. */
const largeWaitMsMax = runMsMax.blocker + runMsMax.small + idleMsMax;
/** Above that of any task that is left from the time of the faults. */
const priority = 3;
const stepMs = 250;
const backlog = 2;

type Size = keyof typeof runMsMax;

interface Contest extends Contestants {
  readonly world: World;
  readonly users: Users;
  readonly resources: (typeof sizes)[number];
  orders: number;
}

/** Does nothing unless some machines have the type `contested`, and the cluster has settled. */
export async function holdContest(world: World, users: Users, isOver: () => boolean) {
  const { chance, trace } = world;
  const machines = world.machines.filter(({ types }) => types.includes("contested"));
  if (machines.length === 0 || isOver() || !(await isSettled(world, users, isOver))) return;
  // The GPU cap of those seeds would be another reason to wait.
  const resources = chance.pick(sizes.filter(({ small }) => !(world.hasPreemption && small.gpus)));
  const contest: Contest = { world, users, machines, resources, small: [], stream: [], orders: 0 };
  world.isContested = true;
  trace.count("", "contest");
  await blockMachines(contest, isOver);
  if (!isOver()) await compete(contest, isOver);
}

async function blockMachines(contest: Contest, isOver: () => boolean): Promise<void> {
  const { world, machines } = contest;
  const { timeline } = world;
  while (contest.orders < machines.length) submit(contest, "blocker");
  const blockedBy = timeline.now() + idleMsMax;
  while (countStarted(world, contest.small) < machines.length && !isOver()) {
    if (timeline.now() > blockedBy) report(world, "a task waits beside an idle machine (I51)");
    await passTime(timeline, timeline.now() + stepMs, isOver);
  }
}

async function compete(contest: Contest, isOver: () => boolean): Promise<void> {
  const { world } = contest;
  const { chance, judge, timeline, trace } = world;
  const step = () => passTime(timeline, timeline.now() + stepMs, isOver);
  submit(contest, "large");
  await step();
  // Both of these may fill the kept room, so the other seeds do without them.
  if (world.hasOwners && chance.holds(0.4)) submit(contest, "small", { preemptible: true });
  const owner = world.hasOwners && chance.holds(0.4) ? "bob" : "ann";
  const check = createPlacementRule(judge.tasks, trace, contest, timeline.now() + largeWaitMsMax);
  // The stream outlasts the large task, to show that its room is no longer kept.
  let leftMs = runMsMax.large + idleMsMax + 4 * stepMs;
  while (leftMs > 0 && !isOver()) {
    const waiting = contest.stream.length - countStarted(world, contest.stream);
    if (waiting < backlog) submit(contest, "small", { owner });
    await step();
    report(world, check(timeline.now()));
    if (hasStarted(judge.tasks, contest.large)) leftMs -= stepMs;
  }
}

/** A cluster with nothing to do comes to rest before all of its nodes take work again. */
export async function isSettled(
  world: World,
  users: Users,
  isOver: () => boolean,
): Promise<boolean> {
  const { machines } = world;
  const views: (readonly NodeView[])[] = [];
  for (const machine of machines) {
    users.client.ask(
      machine,
      ["list", "nodes"],
      (control) => control.nodes(),
      (nodes) => views.push(nodes),
    );
  }
  const lists = await listed(world, users, isOver, "open");
  const complete = views.filter((nodes) => nodes.filter(takesWork).length === machines.length);
  if (complete.length < machines.length) return false;
  // A task that has lost its quorum may stay claimed, so that its slot counts as taken.
  return [...lists].every(([machine, open]) =>
    open.every(({ id }) => {
      const value = machine.disk().get("task", id)?.decided.value;
      return value?.phase !== "CLAIMED" || holderOf(world, value.owner) === undefined;
    }),
  );
}

function takesWork({ state, syncing, cordoned, keeperProblem, isShortOfSpace }: NodeView): boolean {
  const isBlocked = syncing || cordoned || keeperProblem !== undefined || isShortOfSpace;
  return state === "alive" && !isBlocked;
}

function countStarted({ judge }: World, ids: readonly string[]): number {
  return ids.filter((id) => hasStarted(judge.tasks, id)).length;
}

function report({ judge }: World, fault: string | undefined): void {
  if (fault !== undefined) judge.find(new Finding("liveness", `in a settled cluster, ${fault}`));
}

function submit(contest: Contest, size: Size, more: Partial<Submission> = {}): void {
  const { world, users } = contest;
  contest.orders += 1;
  const order = `${size}-${contest.orders}`;
  const runMs = Math.round((runMsMax[size] * (1 + world.chance.float())) / 2);
  const resources = contest.resources[size];
  const plain = orderOf("contested", order, { runMs, resources, priority, owner: "ann", ...more });
  const submission = { ...plain, environment: { ...plain.environment, ...unhurried } };
  const machine = world.chance.pick(contest.machines);
  users.client.ask(
    machine,
    ["submit", order],
    (control) => submitWhole(world, machine, control, submission),
    ({ task }, question) => {
      world.trace.count(machine.name, "task accepted", () => task.id);
      world.judge.accepted(question, task, order);
      if (size === "large") contest.large = task.id;
      else contest.small.push(task.id);
      if (size === "small" && !more.preemptible) contest.stream.push(task.id);
    },
  );
}
