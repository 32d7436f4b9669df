import { fitOf } from "../resources/room.ts";
import { whyTooLargeHere } from "../resources/why-no-room.ts";
import type { Needs } from "../spec/needs.ts";
import { isSubmittedType, fileRequirements } from "../spec/submitted-file.ts";
import { describeClash } from "../task-type/type-entry.ts";
import { isOpenTo, missingTags } from "./eligible.ts";
import { configuredDriver, describeDriverProblem } from "./why-no-driver.ts";
import {
  describeBusy,
  describeIdle,
  suggestTags,
  type TypeFault,
  whyNotStarted,
  type WorkerGroup,
} from "./why.ts";

/**
 * Explains why one node is not running a claimable task, as a phrase that follows the node's name.
 * `groups` are that node's workers. Returns an empty string if nothing blocks the task.
 */
export function whyNotHere(
  needs: Needs,
  typeFault: TypeFault,
  groups: readonly WorkerGroup[],
): string {
  if (typeFault === "missing") return describeMissingType(needs.type);
  if (typeFault === "invalid") return `its task type ${needs.type} failed to load`;
  if (typeFault !== undefined && "ownFile" in typeFault)
    return describeClash(needs.type, typeFault.ownFile);
  if (typeFault !== undefined) return `lacks the secret ${typeFault.secrets.join(", ")}`;
  const working = groups.filter((group) => group.total > 0 && isOpenTo(group, needs));
  const hasTags = (group: WorkerGroup) => missingTags(needs.tags, group.tags).length === 0;
  if (!working.some(hasTags) && groups.some((group) => group.isPaused && hasTags(group)))
    return "has paused its workers";
  if (working.length === 0) return whyNoWorkers(needs, groups);
  const lacks = working.map((group) => missingTags(needs.tags, group.tags));
  const fewest = lacks.reduce((least, each) => (each.length < least.length ? each : least));
  if (fewest.length > 0) return `lacks ${fewest.join(", ")}${suggestTags(fewest, working)}`;
  const tagged = working.filter((_group, index) => lacks[index]?.length === 0);
  const fitting = tagged.filter(({ room }) => fitOf(needs, room) !== "never");
  if (fitting.length === 0) {
    return whyTooLargeHere(
      needs,
      tagged.map(({ room }) => room),
    );
  }
  const idle = fitting.filter((group) => group.free > 0);
  if (idle.length > 0) return whyNotStarted(needs, idle);
  return describeBusy(fitting) + describeIdle(needs, fitting, working);
}

function whyNoWorkers(needs: Needs, [group]: readonly WorkerGroup[]): string {
  const driver = configuredDriver(needs);
  if (driver === undefined) return "accepts no tasks";
  if (group === undefined) return `lacks the driver ${driver}`;
  const { driverProblem } = group;
  return driverProblem ? describeDriverProblem(driver, driverProblem) : "accepts no tasks";
}

function describeMissingType(type: string): string {
  return isSubmittedType(type)
    ? `runs no submitted files, which need ${fileRequirements}`
    : `has no task type ${type}`;
}
