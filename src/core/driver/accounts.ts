// Container runtimes and plug-ins run as root on a node with `accounts`. Only Apptainer needs
// no root, so the keeper can start it as a person.
// @see docs/containers.md#with-accounts

import type { Person } from "../access/owner.ts";
import { BlanketError } from "../errors.ts";
import { personImagesFeature } from "../features.ts";
import {
  containerDriverName,
  isInContainer,
  tableOf,
  type TaskDriver,
  type TypeDriver,
} from "./choice.ts";

export const personRuntime = "apptainer";

export const installAdvice =
  "an admin must install Apptainer on a node's PATH, and restart that node";

/** Whether the task's container, from the pull on, is an ordinary command of its person. */
export function isOwnContainer(task: Person & TaskDriver): boolean {
  return task.driver === personRuntime && isThemselves(task);
}

function isThemselves({ account, asTaskUser }: Person): boolean {
  return account !== undefined && !asTaskUser;
}

/** Narrows the result of `chooseDriver`: for a person, any runtime means Apptainer. */
export function driverFor(person: Person, driver: string | undefined): string | undefined {
  return driver === containerDriverName && isThemselves(person) ? personRuntime : driver;
}

export function featuresOfContainer(task: Person & TaskDriver): readonly string[] {
  return isOwnContainer(task) ? [personImagesFeature] : [];
}

/** Set if the task is a person's, and its driver cannot run it as them. */
export function personRefusal(task: Person & TaskDriver): BlanketError | undefined {
  const { account, driver } = task;
  if (account === undefined || tableOf(driver) === undefined) return undefined;
  if (isOwnContainer(task)) return undefined;
  return refusal(
    "driver",
    `the driver ${driver} cannot run a task as ${account}; ${adviceFor(task)}.`,
  );
}

/** Root would pull the image, and mount the paths. A container's `cwd` is a mount too. */
const fieldsForRoot = ["image", "driverOptions", "cwd"] as const;

/** Set if the task would decide what root does. Only its type may, because admins write types. */
export function rootRefusal(
  type: TypeDriver & { readonly name: string; readonly isStrict?: boolean; readonly cwd?: string },
  task: Person & TaskDriver & { readonly cwd?: string },
): BlanketError | undefined {
  const { driver } = task;
  if (tableOf(driver) === undefined || isOwnContainer(task)) return undefined;
  const because = `with accounts, the driver ${driver} runs as root`;
  const chosen = { ...task, cwd: task.cwd === type.cwd ? undefined : task.cwd };
  const field = fieldsForRoot.find((name) => chosen[name] !== undefined);
  if (field !== undefined) {
    return refusal(
      field,
      `${because}, so a task cannot set ${field}; ${adviceFor(task)}. For work without an account, an admin can configure the driver in a task type.`,
    );
  }
  if (isInContainer(task) || (driver === type.driver && type.isStrict)) return undefined;
  return refusal(
    "driver",
    `${because}, so it cannot run ${type.name}; use a task type with driver = "${driver}" and strict_environment = true.`,
  );
}

function adviceFor(task: Person & TaskDriver): string {
  if (!isInContainer(task)) return "use the driver local";
  return isThemselves(task)
    ? "use the driver apptainer, or call rootless podman in the command of a task without an image"
    : "use the driver local, and call rootless podman or Apptainer in the command";
}

function refusal(field: string, message: string): BlanketError {
  return new BlanketError("FIELD_INVALID", message, { field });
}
