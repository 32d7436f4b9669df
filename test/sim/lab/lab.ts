// The mode `lab`. @see docs/simulation.md#a-gpu-lab

import type { Capacity } from "../../../src/core/resources/room.ts";
import type { Control } from "../../../src/ports/control/control.ts";
import { type Chance, createChance } from "../../support/chance.ts";
import type { Machine } from "../host/machine.ts";
import { Finding } from "../judge/finding.ts";
import { createScene, type Scene } from "../scene.ts";
import { begin } from "../stories/story.ts";
import { type Client, createClient } from "../users/client.ts";
import { capFault } from "./cap-rule.ts";
import { countPasses, createIdleRule, patienceMs } from "./idle-rule.ts";
import {
  cappedOf,
  describeJob,
  drawHabits,
  drawWish,
  type Habits,
  isWaiting,
  type Job,
  owners,
  smallWish,
  submissionOf,
  wholeCard,
  type Wish,
} from "./job.ts";
import { isUnderCap, type Ledger, runningAt, takeStarts, waitingJobs } from "./ledger.ts";
import { createVictimRule } from "./victim-rule.ts";

interface Lab extends Ledger {
  readonly scene: Scene;
  readonly client: Client;
  readonly habits: Habits;
  /** By owner. With `timeout_max`, they submit their preemptible tasks as people whom it binds. */
  readonly tokens: Map<string, string>;
}

/** Lets a moment pass, and applies the rules. Returns false once something is found. */
type Step = () => Promise<boolean>;

const stepMs = 250;
const mixMs = 90_000;
/** The longest timeout of a task in the stream, and twice its longest run. */
const streamMs = 16_000;
/** Until then, fair share may let the stream go before a gang. */
const turnMs = 60_000;

export function createLab(seed: number, isTraced: boolean): Lab {
  // Drawn apart, so that a change of the engine's timing leaves each seed its kind of lab.
  const chance = createChance(-seed);
  const machines = chance.pick([3, 3, 3, 4, 5]);
  const capacities = Object.fromEntries(
    Array.from({ length: machines }, (_, index) => [`n${index + 1}`, drawCapacity(chance, index)]),
  );
  const gpusPerOwner = chance.pick([undefined, 3, 4, 6]);
  const timeoutMsMax = seed % 3 === 0 ? 10_000 : undefined;
  const plan = { machines, slots: chance.pick([4, 8, 8]), capacities, gpusPerOwner, timeoutMsMax };
  const scene = createScene(seed, isTraced, plan);
  const { world } = scene;
  const cap = (gpusPerOwner ?? Infinity) * wholeCard;
  world.trace.note("", "lab", () => JSON.stringify(plan));
  const ledger = { world, cap, timeoutMsMax, jobs: new Map(), disturbedAt: 0 };
  return {
    ...ledger,
    scene,
    habits: drawHabits(chance),
    client: createClient(world),
    tokens: new Map(),
  };
}

async function createTokens({ scene, world, tokens }: Lab): Promise<void> {
  for (const user of owners) {
    const request = { name: user, scope: "submit", user } as const;
    const { token } = await scene.ask(world.machines[0], (control) =>
      control.createAccessToken(request, "local"),
    );
    tokens.set(user, token);
  }
  await scene.pass(2_000);
}

function drawCapacity(chance: Chance, index: number): Capacity {
  const count = chance.pick(index < 2 ? [2, 4, 4] : [0, 1, 2, 4, 4]);
  const gpus = Array.from({ length: count }, (_, card) => String(card));
  const cpus = chance.pick([4_000, 8_000]);
  return { amounts: { cpus, memory: 4e9, ...(count > 0 && { gpus: count }) }, gpus };
}

export async function runLab(lab: Lab): Promise<void> {
  const { judge } = lab.world;
  await begin(lab.scene);
  if (lab.timeoutMsMax !== undefined) await createTokens(lab);
  const step = createStep(lab);
  await mix(lab, step);
  await drain(lab, step);
  await streamPastGang(lab, step);
  if (judge.finding() !== undefined) return;
  for (const job of lab.jobs.values()) if (isWaiting(job)) cancel(lab, job);
  await lab.scene.rest();
}

function createStep(lab: Lab): Step {
  const { judge, machines, timeline } = lab.world;
  const rules = [createVictimRule(lab), createIdleRule(lab)];
  return async () => {
    await lab.scene.pass(stepMs);
    if (machines.some((machine) => !machine.isServing())) lab.disturbedAt = timeline.now();
    for (const command of takeStarts(lab)) {
      judge.hold("in a lab", () => capFault(lab, command));
      countPasses(lab, command);
    }
    if (lab.timeoutMsMax !== undefined) cancelHopeless(lab);
    for (const rule of rules) report(lab, rule());
    return judge.finding() === undefined;
  };
}

/** Jobs save no checkpoints, so long ones would take turns of `timeout_max` without end. */
function cancelHopeless(lab: Lab): void {
  for (const job of waitingJobs(lab))
    if (job.isPreemptible && job.runs.length >= 3) cancel(lab, job);
}

function report({ world }: Lab, fault: string | undefined): void {
  if (fault !== undefined) world.judge.find(new Finding("liveness", `in a lab: ${fault}`));
}

/** A short backlog leaves few excuses for an idle card. */
async function mix(lab: Lab, step: Step): Promise<void> {
  const { chance, machines, timeline } = lab.world;
  const { habits } = lab;
  const { backlog, restartRate } = habits;
  const end = timeline.now() + mixMs;
  while (timeline.now() < end && (await step())) {
    const waiting = waitingJobs(lab);
    const wish = drawWish(chance, habits, machines);
    const machine = chance.pick(machines);
    // A node refuses a job that can never fit under the cap.
    const isSubmitted =
      cappedOf(wish) <= lab.cap && chance.holds(waiting.length < backlog ? 0.4 : 0.03);
    if (isSubmitted) submit(lab, wish);
    else if (waiting.length > 0 && chance.holds(0.01)) cancel(lab, chance.pick(waiting));
    else if (chance.holds(restartRate * (holdsUpOwner(lab, machine) ? 10 : 1)))
      restart(lab, machine);
  }
}

/** Whether a job would fit under its owner's cap, if the machine's commands did not count. */
function holdsUpOwner(lab: Lab, machine: Machine): boolean {
  const running = runningAt(lab, lab.world.timeline.now());
  const elsewhere = running.filter(({ run }) => run.machine !== machine);
  return waitingJobs(lab).some(
    (job) => isUnderCap(lab, job, elsewhere) && !isUnderCap(lab, job, running),
  );
}

/** One daemon at a time, so that every task keeps its quorum. */
function restart(lab: Lab, machine: Machine): void {
  const { chance, timeline, trace } = lab.world;
  if (timeline.now() < lab.disturbedAt + patienceMs || lab.client.unanswered().length > 0) return;
  const isCrash = chance.holds(0.5);
  trace.count(machine.name, isCrash ? "daemon killed" : "daemon stopped");
  if (holdsUpOwner(lab, machine)) trace.count("", "restart while an owner waits at the cap");
  if (isCrash) machine.killDaemon();
  else machine.stopDaemon(false);
  lab.disturbedAt = timeline.now();
  const start = (): void => {
    if (machine.hasDaemon()) timeline.after(stepMs, start);
    else machine.startDaemon();
  };
  timeline.after(chance.pick([500, 4_000, 4_000, 20_000]), start);
}

/** Jobs that excuse each other's wait must still end. */
async function drain(lab: Lab, step: Step): Promise<void> {
  const { timeline } = lab.world;
  let busyAt = timeline.now();
  while (await step()) {
    const now = timeline.now();
    const [waiting] = waitingJobs(lab);
    if (runningAt(lab, now).length > 0 || lab.disturbedAt === now) busyAt = now;
    else if (waiting === undefined) return;
    if (now - busyAt > patienceMs)
      report(lab, `${describeJob(waiting)} waits, although nothing runs (I66)`);
  }
}

/** A gang that needs whole machines must start, although small tasks never run dry (I69). */
async function streamPastGang(lab: Lab, step: Step): Promise<void> {
  const { chance, machines, timeline, trace } = lab.world;
  const wish = drawLargeGang(lab);
  const [timedRate, preemptibleRate] = [chance.pick([0, 0.5, 1]), chance.pick([0, 0.3])];
  async function stream(ms: number, isOver: () => boolean): Promise<void> {
    const end = timeline.now() + ms;
    while (timeline.now() < end && !isOver() && (await step())) {
      if (waitingJobs(lab).length > 3) continue;
      const timeoutMs = chance.holds(timedRate) ? streamMs / chance.pick([1, 2]) : Infinity;
      const isPreemptible = chance.holds(preemptibleRate);
      submit(lab, { ...smallWish(chance, machines), timeoutMs, isPreemptible });
    }
  }
  await stream(5_000, () => false);
  const gang = submit(lab, wish);
  await stream(turnMs + 3 * streamMs, () => gang.runs.length > 0);
  if (gang.runs.length > 0) trace.count("", "gang starts despite a stream");
  else report(lab, `small tasks keep ${describeJob(gang)} from starting (I69)`);
}

function drawLargeGang({ world: { chance, machines }, cap }: Lab): Wish {
  const shapes = [2, 3].flatMap((gang) =>
    [1, 2, 4].map((cards) => ({
      ...smallWish(chance, machines),
      gang,
      cards,
      machines: machines.filter(({ capacity }) => capacity.gpus.length >= cards),
    })),
  );
  const possible = shapes.filter(
    (each) => each.machines.length >= each.gang && cappedOf(each) <= cap,
  );
  return chance.pick(possible.toSorted((a, b) => cappedOf(b) - cappedOf(a)).slice(0, 2));
}

function anyServing({ world }: Lab) {
  return world.chance.pick(world.machines.filter((machine) => machine.isServing()));
}

function submit(lab: Lab, wish: Wish): Job {
  const { judge, timeline, trace } = lab.world;
  const order = `${wish.gang ? "gang" : "task"}-${lab.jobs.size + 1}`;
  const job: Job = { ...wish, order, submittedAt: timeline.now(), runs: [] };
  lab.jobs.set(order, job);
  const submission = submissionOf(wish, order);
  const token = wish.isPreemptible ? lab.tokens.get(wish.owner) : undefined;
  const callerOf = (control: Control) =>
    token === undefined ? control : control.actingAs(control.bearerOf(token), control);
  lab.client.ask(
    anyServing(lab),
    ["submit", order],
    (control) => callerOf(control).submit(submission, "user"),
    ({ task }, question) => {
      job.id = task.id;
      const { machine } = question;
      trace.count(machine.name, "task accepted", () => `${task.id} ${JSON.stringify(submission)}`);
      judge.accepted(question, task, order);
    },
  );
  return job;
}

function cancel(lab: Lab, job: Job): void {
  const { judge, timeline } = lab.world;
  const { id } = job;
  const machine = anyServing(lab);
  if (id === undefined || machine.disk().get("task", id) === undefined) return;
  job.cancelledAt = timeline.now();
  judge.tasks.of(id).isStopAsked = true;
  lab.client.ask(
    machine,
    ["cancel", id],
    (control) => control.cancel(id),
    (task, question) => judge.told(question, task),
  );
}
