// The keys that choose a type's or a step's driver. @see docs/task-type-keys.md#choosing-a-driver
import Type, { type Static, type TObject, type TProperties } from "typebox";

import {
  chooseDriver,
  containerRuntimes,
  driverNameAdvice,
  type DriverTableName,
  driverTableNames,
  isDriverName,
  tableOf,
  type TypeDriver,
} from "../../../core/driver/choice.ts";
import type { DriverOptions } from "../../../core/driver/options.ts";
import { adviseOnSize, parseSize } from "../../../core/input/size.ts";
import { quoted } from "../../../core/input/text.ts";

const text = (description: string) => Type.Optional(Type.String({ minLength: 1, description }));

/** The `[container]` table of a type or a step. */
const containerSchema = Type.Object(
  {
    image: text("The image to run the command in, such as python:3.12."),
    pull: Type.Optional(
      Type.Enum(["missing", "always", "never"], {
        description: "When to pull the image. Default: missing.",
      }),
    ),
    network: text("The container's network, such as host or none."),
    mounts: Type.Optional(
      Type.Array(Type.String({ minLength: 1, holds: "path" }), {
        description: "Host paths to mount, as SOURCE, SOURCE:TARGET or SOURCE:TARGET:ro.",
      }),
    ),
    user: text("The user in the container. Default: the node's user."),
    shm_size: text("The size of /dev/shm, such as 8GB. Default: the task's memory."),
    runtime: Type.Optional(
      Type.Enum([...containerRuntimes], { description: "Default: whichever the node has." }),
    ),
  },
  { additionalProperties: false, description: "Runs the command in a container." },
);

const queue = text("The queue to submit the job to.");
const partition = text("The partition to submit the job to.");

/** The table of a batch system. `place` is its key for where a job goes. */
function batchSchema<Place extends TProperties>(system: string, command: string, place: Place) {
  const options = Type.Array(Type.String({ minLength: 1, holds: "path" }), {
    description: `Further arguments for ${command}, one for each item.`,
  });
  return Type.Object(
    { ...place, account: text("The account to charge."), options: Type.Optional(options) },
    { additionalProperties: false, description: `Options for the ${system} job.` },
  );
}

export const driverKeys = {
  driver: Type.Optional(
    Type.String({
      minLength: 1,
      description:
        "What runs the command: local, container, slurm, pbs, sge or a plug-in's name. Default: container if there is a [container] table, and otherwise any worker.",
    }),
  ),
  container: Type.Optional(containerSchema),
  slurm: Type.Optional(batchSchema("Slurm", "sbatch", { partition })),
  pbs: Type.Optional(batchSchema("PBS", "qsub", { queue })),
  sge: Type.Optional(batchSchema("Grid Engine", "qsub", { queue })),
  driver_options: Type.Optional(
    Type.Unsafe<DriverOptions>({
      type: "object",
      description: "Options for a plug-in driver, which checks them itself.",
    }),
  ),
};

type DriverKeys = Static<TObject<typeof driverKeys>>;
type Note = (key: string, message: string) => void;

/** A step's tables are merged with those of its `workflow`, key by key. */
export function readDriver(keys: DriverKeys, workflow: TypeDriver = {}): TypeDriver {
  const tables = driverTableNames.flatMap((name) => {
    const [shared, own] = [workflow.driverTables?.[name], keys[name]];
    return (shared ?? own) ? [[name, { ...shared, ...own }] as const] : [];
  });
  const driverTables = Object.fromEntries(tables);
  const isImplied = keys.container !== undefined && tableOf(workflow.driver) !== "container";
  const named = keys.driver ?? (isImplied ? "container" : workflow.driver);
  const driver = named && chooseDriver({ driver: named, driverTables }, {});
  return { ...(driver && { driver }), ...(tables.length > 0 && { driverTables }) };
}

/** `drivers` are those of the commands that the keys apply to. */
export function checkDriverKeys(
  keys: DriverKeys,
  drivers: readonly (string | undefined)[],
  note: Note,
): void {
  const { driver, container } = keys;
  if (driver !== undefined && !isDriverName(driver)) {
    note("driver", `${quoted(driver)} is not a valid driver name: ${driverNameAdvice}.`);
    return;
  }
  const runtime = container?.runtime;
  if (runtime && tableOf(driver) === "container" && driver !== "container" && driver !== runtime) {
    note("driver", `driver is ${driver}, but container.runtime is ${runtime}: remove one.`);
  }
  const size = container?.shm_size;
  if (size !== undefined && !parseSize(size))
    note("container.shm_size", `shm_size ${quoted(size)} is not valid: ${adviseOnSize(size)}.`);
  const used = new Set(drivers.map(tableOf));
  for (const name of driverTableNames) {
    if (keys[name] !== undefined && !used.has(name)) note(name, whyUnused(name, driver));
  }
}

function whyUnused(table: DriverTableName, driver: string | undefined): string {
  const wanted = table === "driver_options" ? "a plug-in's name" : `"${table}"`;
  const own = tableOf(driver);
  if (table === "driver_options" && own !== undefined) {
    return `[driver_options] is for plug-ins: put the options of the driver ${driver} in [${own}].`;
  }
  const problem = driver === undefined ? "without its driver" : `with the driver ${driver}`;
  return `[${table}] has no effect ${problem}: set driver to ${wanted}, or remove the table.`;
}
