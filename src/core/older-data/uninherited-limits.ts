// Releases 0.4.0 and 0.5.0 stored `rights` and `timeoutMsMax` without the matching entry in
// `requires` while an older node was live. That node computed the first records of the task's
// members and cleanups without those fields. All nodes must compute the same records, so the
// children of such a task never inherit them.

import { rightsFeature, timeoutMaxFeature } from "../features.ts";

interface Parent<Rights> {
  readonly requires?: readonly string[];
  readonly rights?: Rights;
}

/** The rights that the members and cleanups of a task get. */
export function inheritedRights<Rights>({ requires, rights }: Parent<Rights>): Rights | undefined {
  return requires?.includes(rightsFeature) ? rights : undefined;
}

/** Whether they get its `timeoutMsMax`, or lose their own if it has none. */
export function passesOnTimeoutMax({ requires }: Parent<unknown>): boolean {
  return requires?.includes(timeoutMaxFeature) === true;
}
