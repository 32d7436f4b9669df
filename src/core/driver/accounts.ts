// Container runtimes and plug-ins run as root on a node with `accounts`.
// @see docs/containers.md#with-accounts

import type { Person } from "../access/owner.ts";
import { BlanketError } from "../errors.ts";
import { isInContainer, tableOf, type TaskDriver, type TypeDriver } from "./choice.ts";

/** Set if the task is a person's, and its driver cannot run it as them. */
export function personRefusal({ account, driver }: Person & TaskDriver): BlanketError | undefined {
  if (account === undefined || tableOf(driver) === undefined) return undefined;
  return refusal(
    "driver",
    `the driver ${driver} cannot run a task as ${account}; ${adviceFor(driver)}.`,
  );
}

/** Root would pull the image, and mount the paths. A container's `cwd` is a mount too. */
const fieldsForRoot = ["image", "driverOptions", "cwd"] as const;

/** Set if the task would decide what root does. Only its type may, because admins write types. */
export function rootRefusal(
  type: TypeDriver & { readonly name: string; readonly isStrict?: boolean; readonly cwd?: string },
  task: TaskDriver & { readonly cwd?: string },
): BlanketError | undefined {
  const { driver } = task;
  if (tableOf(driver) === undefined) return undefined;
  const because = `with accounts, the driver ${driver} runs as root`;
  const chosen = { ...task, cwd: task.cwd === type.cwd ? undefined : task.cwd };
  const field = fieldsForRoot.find((name) => chosen[name] !== undefined);
  if (field !== undefined) {
    return refusal(
      field,
      `${because}, so a task cannot set ${field}; ${adviceFor(driver)}. For work without an account, an admin can configure the driver in a task type.`,
    );
  }
  if (isInContainer(task) || (driver === type.driver && type.isStrict)) return undefined;
  return refusal(
    "driver",
    `${because}, so it cannot run ${type.name}; use a task type with driver = "${driver}" and strict_environment = true.`,
  );
}

function adviceFor(driver: string | undefined): string {
  return tableOf(driver) === "container"
    ? "use the driver local, and call rootless podman or Apptainer in the command"
    : "use the driver local";
}

function refusal(field: string, message: string): BlanketError {
  return new BlanketError("FIELD_INVALID", message, { field });
}
