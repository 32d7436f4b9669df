import type { Submission } from "../../src/core/spec/submission.ts";
import type { Control } from "../../src/ports/control/control.ts";
import type { Machine } from "./host/machine.ts";
import { environmentOf } from "./host/program.ts";
import { comeToRest } from "./rest.ts";
import { passTime } from "./turns.ts";
import { pooledTypes, type SimType } from "./types.ts";
import { createUsers } from "./users/users.ts";
import { createWorld, type Plan, type World } from "./world.ts";

/** A world that is led through one story, under the eyes of the judge. */
export interface Scene {
  readonly world: World;
  /** Lets so much virtual time pass, or less: until `isOver`, or until something is found. */
  pass(ms: number, isOver?: () => boolean): Promise<void>;
  /** What the daemon answers while time passes. */
  ask<T>(machine: Machine, act: (control: Control) => Promise<T>): Promise<T>;
  /** Cuts all ways between these machines and the others, or mends them. */
  cutOff(machines: readonly Machine[]): void;
  join(machines: readonly Machine[]): void;
  /** All is well again, and everything comes to its end. */
  rest(): Promise<void>;
  /** What the judge has found. */
  fault(): string | undefined;
}

/** Milliseconds that a user waits for an answer. */
const patienceMs = 30_000;

export function createScene(seed: number, isTraced = false, plan?: Plan): Scene {
  return sceneOf(createWorld(seed, isTraced, plan, [...pooledTypes, "solo"]));
}

export function sceneOf(world: World): Scene {
  const { machines, timeline, weather, judge } = world;
  const isFound = (): boolean => judge.finding() !== undefined;

  function pass(ms: number, isOver: () => boolean = () => false): Promise<void> {
    return passTime(timeline, timeline.now() + ms, () => isFound() || isOver());
  }

  function between(some: readonly Machine[], change: (from: string, to: string) => void): void {
    for (const { name: one } of some) {
      for (const other of machines) {
        if (some.includes(other)) continue;
        change(one, other.name);
        change(other.name, one);
      }
    }
  }

  return {
    world,
    pass,
    async ask(machine, act) {
      let isAnswered = false;
      const answer = machine.ask(act).finally(() => {
        isAnswered = true;
      });
      await Promise.race([answer, pass(patienceMs, () => isAnswered)]);
      if (!isAnswered) throw new Error(`${machine.name} does not answer`);
      return answer;
    },
    cutOff: (some) => between(some, weather.cut),
    join: (some) => between(some, weather.mend),
    rest: () => comeToRest(world, createUsers(world), isFound),
    fault: () => judge.finding()?.message,
  };
}

/** What a command does, beside succeeding after a moment. */
interface Conduct {
  readonly runMs?: number;
  /** It ends on nothing but KILL. */
  readonly isDeaf?: boolean;
}

/** A task of that type, which says in its environment what it was ordered as. */
export function orderOf(
  type: SimType,
  order: string,
  { runMs = 50, isDeaf = false, ...more }: Partial<Submission> & Conduct = {},
): Submission {
  const environment = { TYPE: type, ORDER: order, ...environmentOf(runMs, [0], isDeaf) };
  return { type, tags: [], files: [], environment, ...more };
}
