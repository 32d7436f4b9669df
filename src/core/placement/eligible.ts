import type { Person } from "../access/owner.ts";
import { keeperDriverName } from "../driver/names.ts";
import { type Requirements, userTags } from "../features.ts";
import { type GpuOptions, pickGpuOptions } from "../resources/gpu-options.ts";
import { amountOf, inOrder, type Resources } from "../resources/resources.ts";
import { isSubmittedType } from "../spec/submitted-file.ts";

/** The requirements that a worker must meet to run a task. */
export type Needs = Pick<Requirements, "requires"> &
  Person &
  GpuOptions & {
    readonly type: string;
    readonly tags: readonly string[];
    readonly resources?: Resources;
    readonly preemptible?: boolean;
    readonly driver?: string;
    /** Set only with `driver`, which may be unable to pass the step's secrets. */
    readonly step?: string;
  };

/** Takes them from a spec. */
export function needsOf(spec: Needs): Needs {
  const { type, tags, requires, resources, preemptible, driver, step, account, asTaskUser } = spec;
  return {
    type,
    tags: userTags(tags),
    ...(requires && { requires }),
    ...(resources && { resources, ...pickGpuOptions(spec) }),
    ...(preemptible && { preemptible }),
    ...(driver !== undefined && { driver, ...(step !== undefined && { step }) }),
    ...(account !== undefined && { account, ...(asTaskUser && { asTaskUser }) }),
  };
}

/** Undefined if any worker will do. An external worker runs no person's task, and no file. */
export function wantedDriver({ type, driver, account }: Needs): string | undefined {
  return driver ?? (account === undefined && !isSubmittedType(type) ? undefined : keeperDriverName);
}

/** Keeps the order of `needed`. */
export function missingTags(needed: readonly string[], has: ReadonlySet<string>): string[] {
  return needed.filter((tag) => !has.has(tag));
}

export function hasTags(needed: readonly string[], has: ReadonlySet<string>): boolean {
  return needed.every((tag) => has.has(tag));
}

export function needsGpus({ resources }: Pick<Needs, "resources">): boolean {
  return amountOf(resources, "gpus") > 0;
}

/** What decides which tasks a slot takes. */
export interface SlotKind {
  readonly tags: ReadonlySet<string>;
  /** It takes only tasks that need a GPU. */
  readonly isForGpus?: boolean | undefined;
}

export function suits(kind: SlotKind, needs: Needs): boolean {
  return hasTags(needs.tags, kind.tags) && isOpenTo(kind, needs);
}

/** Whether the slot takes such a task, tags aside. */
export function isOpenTo({ isForGpus }: SlotKind, needs: Needs): boolean {
  return !isForGpus || needsGpus(needs);
}

/** Equal needs give equal keys. Tasks with the same key share a ready queue. */
export function needsKey(needs: Needs): string {
  return JSON.stringify([
    needs.type,
    needs.tags,
    needs.requires,
    needs.resources && inOrder(needs.resources),
    needs.driver,
    needs.step,
    needs.gpuMemory,
    needs.gpuModel,
    needs.preemptible,
    needs.account,
    needs.asTaskUser,
  ]);
}
