import { keeperDriverName } from "../driver/names.ts";
import { dataFeature } from "../features.ts";
import { amountOf } from "../resources/resources.ts";
import { type Needs, hasOwnSecrets } from "../spec/needs.ts";
import { isSubmittedType } from "../spec/submitted-file.ts";

/**
 * Undefined if any worker will do. An external worker gets no person's task, and none with a file,
 * a secret or a data set.
 */
export function wantedDriver(needs: Needs): string | undefined {
  const { type, driver, account } = needs;
  const isPersonal = account !== undefined || isSubmittedType(type) || hasOwnSecrets(needs);
  const needsNode = isPersonal || needs.requires?.includes(dataFeature) === true;
  return driver ?? (needsNode ? keeperDriverName : undefined);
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
