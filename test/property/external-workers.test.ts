/**
 * Goal: external workers that keep the rules of docs/external-workers.md begin each task once,
 * where it is not safe to run again, and never two of them work on one task at a time.
 * Method: a whole engine on doubles and three such programs; a seed decides who does what next,
 * who dies, when the daemon is killed and when the disk fails. BLANKET_RUNS says how many seeds are
 * lived through, BLANKET_SEED the first one; a violation names its seed and what happened before.
 *
 * @module-tag smoke
 */
import { expect, it } from "vitest";

import { BlanketError } from "../../src/core/errors.ts";
import { isFinal } from "../../src/core/task/state.ts";
import type { Control } from "../../src/ports/control/control.ts";
import { diskFull, endFaults, setFault } from "../doubles/faulty-level.ts";
import { createChance } from "../support/chance.ts";
import { createEngineWorld, type EngineWorld } from "../support/engine-world.ts";
import { withFixedTypes } from "../support/type-files.ts";

const seeds = Math.min(Number(process.env["BLANKET_RUNS"] ?? 40), 200);
const firstSeed = Number(process.env["BLANKET_SEED"] ?? 1);
const leaseMs = 20_000;
const steps = 80;

/** The others are run again: where they are lost, or where they fail. */
const onceOnly = new Set(["gpu", "forget"]);
const types = [...onceOnly, "again", "stubborn"];

/** A program that asks for tasks, one call at a time. */
interface Program {
  worker: string | undefined;
  given: { readonly id: string; readonly attempt: number; readonly type: string } | undefined;
  /** Until when it may work on the task; undefined before it has begun. */
  until: number | undefined;
  isCalling: boolean;
}

const idle = (): Program => ({
  worker: undefined,
  given: undefined,
  until: undefined,
  isCalling: false,
});

function refused(error: unknown): void {
  if (!(error instanceof BlanketError)) throw error;
}

async function live(seed: number): Promise<number> {
  const chance = createChance(seed);
  let world: EngineWorld = await createEngineWorld({ slots: 0 }, withFixedTypes);
  let programs = [idle(), idle(), idle()];
  const begun = new Map<string, number>();
  const violations: string[] = [];
  const tasks: string[] = [];
  const control = (): Control => world.engine.control;
  const now = (): number => world.clock.monotonic();

  async function turns(count: number): Promise<void> {
    for (let turn = 0; turn < count; turn += 1) await world.clock.run(0);
  }

  /** Without an answer nothing is known; a refusal ends what the program does. */
  function call<T>(program: Program, ask: Promise<T>, answered: (answer: T) => void): void {
    program.isCalling = true;
    const over = (then: () => void): void => {
      if (!programs.includes(program)) return;
      program.isCalling = false;
      then();
    };
    ask.then(
      (answer) => over(() => answered(answer)),
      (error: unknown) =>
        over(() => {
          refused(error);
          if (!(error instanceof BlanketError)) return;
          if (error.code === "WORKER_UNKNOWN") program.worker = undefined;
          if (error.code === "TRANSITION_ILLEGAL") program.given = program.until = undefined;
        }),
    );
  }

  function begin(program: Program, { id, attempt, type }: NonNullable<Program["given"]>): void {
    const isFirst = program.until === undefined;
    const sentAt = now();
    call(program, control().runTask(id, attempt), () => {
      program.until = sentAt + leaseMs;
      if (!isFirst) return;
      begun.set(id, (begun.get(id) ?? 0) + 1);
      if (onceOnly.has(type) && begun.get(id) !== 1) violations.push(`${id} was begun twice`);
      const others = programs.filter(({ given, until = 0 }) => given?.id === id && until > now());
      if (others.length !== 1) violations.push(`${others.length} work on ${id}`);
    });
  }

  function act(program: Program): void {
    if (program.isCalling) return;
    const { worker, given } = program;
    if (program.until !== undefined && program.until <= now()) {
      program.given = program.until = undefined;
    } else if (worker === undefined) {
      call(program, control().addExternalWorkers(["gpu"], 1, leaseMs), ([added]) => {
        program.worker = added?.id;
      });
    } else if (given === undefined) {
      call(program, control().claimTask(worker, AbortSignal.abort()), (next) => {
        const { id, attempt, type } = next?.task ?? {};
        if (id !== undefined) program.given = { id, attempt: attempt ?? 0, type: type ?? "" };
      });
    } else if (program.until === undefined || chance.holds(0.6)) begin(program, given);
    else {
      const exitCode = chance.below(2);
      call(program, control().finishTask(given.id, given.attempt, { exitCode }), () => {
        program.given = program.until = undefined;
      });
    }
  }

  function submit(): void {
    const type = chance.pick(types);
    const given = { type, environment: {}, tags: ["gpu"], files: [] };
    const submitted = control().submit(given, "local");
    submitted.then(({ task }) => tasks.push(task.id), refused);
  }

  /** Answered once its worker has stopped, or never. */
  function cancel(): void {
    if (tasks.length > 0) control().cancel(chance.pick(tasks)).catch(refused);
  }

  async function openTasks(): Promise<readonly string[]> {
    // Not even a task that has ended can be read while the store is away.
    const found = await Promise.all(tasks.map((id) => world.find(id).catch(refused)));
    return tasks.filter((_, index) => !isFinal(found[index]?.state ?? "HELD"));
  }

  async function kill(): Promise<void> {
    for (const program of programs) program.isCalling = false;
    programs = programs.map((program) => ({ ...program }));
    world.kill();
    endFaults();
    // What it had asked of the disk fails before the next one opens it.
    await turns(10);
    await world.store.reopen();
    world = await world.restart();
  }

  const deeds: readonly (readonly [number, string, () => unknown])[] = [
    [50, "a program", () => act(chance.pick(programs))],
    [12, "submit", submit],
    [3, "cancel", cancel],
    [3, "death", () => (programs = programs.with(chance.below(3), idle()))],
    [4, "kill", kill],
    [3, "disk", () => setFault("batch", diskFull)],
    [6, "disk mended", endFaults],
    [10, "a while", () => world.clock.run(chance.below(leaseMs))],
  ];
  const weights = deeds.flatMap(([weight, ...deed]) => Array.from({ length: weight }, () => deed));

  const trace: string[] = [];
  try {
    for (let step = 0; step < steps && violations.length === 0; step += 1) {
      const [name, deed] = chance.pick(weights);
      trace.push(name);
      await deed();
      await turns(chance.below(6));
    }
    endFaults();
    let open = await openTasks();
    // Longer than all leases, delays of retries and pauses of a store that was away.
    for (let round = 0; round < 300 && open.length > 0; round += 1) {
      for (const program of programs) act(program);
      await world.clock.run(1_000);
      open = await openTasks();
    }
    if (open.length > 0) violations.push(`${open.join()} never end`);
    expect(violations).toEqual([]);
    return begun.size;
  } catch (error) {
    throw new Error(`seed ${seed}: ${String(error)}\nafter ${trace.join(", ")}`, { cause: error });
  } finally {
    endFaults();
    await world.dispose();
  }
}

it(`external workers break no promise in ${seeds} seeds`, async () => {
  let count = 0;
  for (let seed = firstSeed; seed < firstSeed + seeds; seed += 1) count += await live(seed);
  expect(count).toBeGreaterThan(seeds);
});
