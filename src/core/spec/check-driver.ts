import { didYouMean } from "../did-you-mean.ts";
import {
  containerOptionNames,
  containerRuntimes,
  isBatchDriver,
  optionsFor,
  tableOf,
  type TaskDriver,
  type TypeDriver,
} from "../driver/choice.ts";
import { crontabDriverName } from "../driver/names.ts";
import { BlanketError } from "../errors.ts";
import type { Needs } from "./needs.ts";

/**
 * Refuses a choice that would drop a setting. `task.driver` is from `chooseDriver`. The driver
 * `local` may drop the type's tables, because that is its purpose.
 * @throws FIELD_INVALID
 */
export function assertDriverFits(
  type: TypeDriver & { name: string },
  task: TaskDriver & Pick<Needs, "resources">,
): void {
  const { driver, image, driverOptions } = task;
  const table = tableOf(driver);
  assertOptionsApply(task);
  assertResourcesApply(task);
  const unknown = unknownOption(driver, driverOptions);
  if (unknown !== undefined) refuse("driverOptions", unknown);
  if (image !== undefined && (table === undefined || isBatchDriver(driver))) {
    refuse(
      "image",
      `the driver ${driver} runs no image; remove the image, or use the driver container.`,
    );
  }
  if (table === undefined) {
    if (driverOptions === undefined) return;
    const problem =
      driver === undefined ? "the task has no driver" : `the driver ${driver} has none`;
    refuse(
      "driverOptions",
      `driver options are set, but ${problem}; choose a driver, or remove them.`,
    );
  }
  if (table !== "container" && tableOf(type.driver) === "container" && image === undefined) {
    refuse(
      "driver",
      `${type.name} runs in a container, which the driver ${driver} would ignore; use a type without [container].`,
    );
  }
  if (table === "container" && optionsFor(type, task)["image"] === undefined) {
    refuse(
      "image",
      `the driver ${driver} needs an image; pass --image, or set one in the [container] table of ${type.name}.`,
    );
  }
}

/** Names the first option that a built-in driver lacks. A plug-in checks its own. */
export function unknownOption(
  driver: string | undefined,
  options: object = {},
): string | undefined {
  const table = tableOf(driver);
  if (table === undefined || table === "driver_options") return undefined;
  const batchKeys = [table === "slurm" ? "partition" : "queue", "account", "options", "exact_time"];
  const keys = table === "container" ? containerOptionNames : batchKeys;
  const key = Object.keys(options).find((each) => !keys.includes(each));
  if (key === undefined) return undefined;
  const close = didYouMean(key, keys);
  const advice = close === undefined ? `use ${keys.join(", ")}.` : `did you mean ${close}?`;
  return `the driver ${driver} has no option ${key}; ${advice}`;
}

function assertResourcesApply({ driver, resources }: Pick<Needs, "driver" | "resources">): void {
  if (driver !== crontabDriverName || resources === undefined) return;
  refuse(
    "driver",
    `the driver ${driver} reserves no resources; remove them, or use the driver local.`,
  );
}

/** `image` and the driver's name would replace these two options. */
function assertOptionsApply({ driver, image, driverOptions = {} }: TaskDriver): void {
  if (image !== undefined && driverOptions["image"] !== undefined) {
    refuse("driverOptions", "the image is also set as a driver option; remove one of them.");
  }
  const { runtime = driver } = driverOptions;
  if (tableOf(driver) !== "container" || runtime === driver) return;
  refuse(
    "driverOptions",
    `the driver ${driver} cannot use the runtime ${JSON.stringify(runtime)}; remove the option, and choose one of the drivers ${containerRuntimes.join(", ")}.`,
  );
}

function refuse(field: keyof TaskDriver, message: string): never {
  throw new BlanketError("FIELD_INVALID", message, { field });
}
