import { crontabDriverName } from "../../../src/core/driver/names.ts";
import type { Submission } from "../../../src/core/spec/submission.ts";
import type { Chance } from "../../support/chance.ts";
import { beginning } from "../host/host-clock.ts";
import { environmentOf } from "../host/program.ts";
import { gpuShare } from "../judge/capacity-rule.ts";
import { typeOf, type SimType } from "../types.ts";
import type { World } from "../world.ts";
import { anyFile } from "./uploads.ts";

/** Makes what users submit; `order` is in the environment and tells them apart. */
export interface Submissions {
  /** `known` has the tasks that it may depend on. */
  next(known: readonly { readonly id: string }[]): Submission;
}

/** Turns an ordinary submission into another kind. `known` has the ids of earlier tasks. */
export type Variation = (world: World, plain: Submission, known: readonly string[]) => Submission;

/** Of these, clients that are not sure of their answer submit some again. */
const keyedMax = 20;
const gpuSizes = [{ gpus: 1 }, gpuShare(400), gpuShare(700), { gpus: 2 }];

export function createSubmissions(
  world: World,
  vary: Variation | undefined,
  types: readonly SimType[],
): Submissions {
  const { chance } = world;
  const keyed: (readonly [scope: string, submission: Submission])[] = [];
  let orders = 0;

  return {
    next(known) {
      // What a lost disk knew of a key nobody can keep.
      const scope = `${world.history.disksLost} lost`;
      const before = keyed.filter(([its]) => its === scope);
      if (before.length > 0 && chance.holds(0.1)) return chance.pick(before)[1];
      orders += 1;
      const plain = {
        ...submissionOf(world, scope, `order-${orders}`, types),
        ...sizeOf(world),
        ...ownerOf(world),
      };
      const varied = vary
        ? vary(
            world,
            plain,
            known.map(({ id }) => id),
          )
        : plain;
      const shared = world.hasPreemption ? competing(chance, varied) : varied;
      const saves = orders % 2 === 0 && (world.hasPreemption || shared.gang !== undefined);
      const submission = { ...shared, ...(saves && saving(shared)), ...driverOf(world, shared) };
      if (submission.key !== undefined) keyed.push([scope, submission]);
      if (keyed.length > keyedMax) keyed.shift();
      return submission;
    },
  };
}

/** Users have good clocks: times are true ones, whatever the nodes' clocks say. */
function submissionOf(
  world: World,
  scope: string,
  order: string,
  types: readonly SimType[],
): Submission {
  const { chance, timeline } = world;
  const type = chance.pick(types);
  const now = Math.floor(beginning + timeline.now());
  return {
    type,
    tags: chance.holds(0.05) ? ["rare"] : [],
    files: chance.holds(0.2) ? [anyFile(world, order)] : [],
    environment: { TYPE: type, ORDER: order, ...programFor(chance, type) },
    ...(chance.holds(0.15) ? { key: `${scope}, ${chance.below(20)}` } : {}),
    ...(chance.holds(0.2) ? { priority: chance.below(3) } : {}),
    ...(chance.holds(0.1) ? { notBefore: now + chance.below(20_000) } : {}),
    ...(chance.holds(0.1) ? { expires: now + 5_000 + chance.below(20_000) } : {}),
  };
}

/** One owner submits most tasks, so that the others often wait behind a backlog. */
function ownerOf({ hasOwners, chance }: World): Pick<Submission, "owner"> {
  if (!hasOwners) return {};
  return { owner: chance.holds(0.85) ? "ann" : chance.pick(["bob", "cy"]) };
}

/** Every size fits an idle machine, and many pairs do not. */
function sizeOf({ hasSizes, chance }: World): Pick<Submission, "resources"> {
  if (!hasSizes || chance.holds(0.4)) return {};
  return {
    resources: {
      cpus: chance.pick([250, 500, 1_000, 2_000]),
      ...(chance.holds(0.3) && { memory: chance.pick([1e9, 3e9]) }),
      ...(chance.holds(0.3) && chance.pick(gpuSizes)),
    },
  };
}

/** Most tasks need GPUs. The preemptible ones run long enough to be in the way. */
function competing(chance: Chance, given: Submission): Submission {
  const { gang, array, environment } = given;
  // A whole gang must fit the lowest cap.
  const gpus = gang === undefined ? chance.pick([...gpuSizes, { gpus: 2 }]) : gpuShare(400);
  const resources = chance.holds(0.85) ? gpus : { cpus: 250 };
  const { resources: _replaced, ...unsized } = given;
  const task = {
    ...unsized,
    owner: chance.pick(["ann", "ann", "bob", "cy"]),
    ...(chance.holds(0.85) && { resources }),
  };
  if (gang !== undefined || array?.pack !== undefined || chance.holds(0.5)) return task;
  const program = {
    RUNS_MS: String(chance.pick([1_500, 5_000, 20_000, 3_600_000])),
    DEAF: chance.holds(0.2) ? "yes" : "no",
  };
  return { ...task, preemptible: true, environment: { ...environment, ...program } };
}

function saving({ array, environment }: Submission): Partial<Submission> {
  if (array?.pack !== undefined) return {};
  return { checkpointPaths: ["ckpt"], environment: { ...environment, SAVES: "yes" } };
}

/** The driver `crontab` reserves no resources, and runs no gangs or preemptible tasks. */
function driverOf({ hasCronJobs, chance }: World, { resources, gang, preemptible }: Submission) {
  const isJob =
    hasCronJobs && (resources ?? gang ?? preemptible) === undefined && chance.holds(0.3);
  return isJob ? { driver: crontabDriverName } : {};
}

/** Most commands are short; one in fifty hangs until somebody ends it. */
function programFor(chance: Chance, type: SimType): Readonly<Record<string, string>> {
  const runMs = chance.holds(0.02) ? 3_600_000 : Math.round(5 * 10 ** (chance.float() * 3.2));
  const { attempts } = typeOf(type).retry;
  const exitCodes = Array.from({ length: attempts }, () => (chance.holds(0.3) ? 1 : 0));
  return environmentOf(runMs, exitCodes, chance.holds(0.05));
}
