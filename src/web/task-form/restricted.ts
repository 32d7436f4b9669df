import { restrictedFields } from "../../core/rights/restriction.ts";
import type { UserFieldName } from "../../core/spec/user-fields.ts";
import type { OptionName } from "./options.ts";

/** The rows of the table that set each option of a task. */
const rowsOfField: Readonly<Record<UserFieldName, readonly OptionName[]>> = {
  name: ["name"],
  labels: ["labels"],
  priority: ["priority"],
  notBefore: ["notBefore"],
  expires: ["expires"],
  timeoutMs: ["timeout"],
  killGraceMs: ["killGrace"],
  checkpointPaths: ["checkpointPaths"],
  data: ["data"],
  onLost: ["onLost"],
  retries: ["retries"],
  cwd: ["cwd"],
  stdin: ["stdin"],
  tty: ["tty"],
  interactive: [],
  here: [],
  ports: ["ports"],
  notify: ["to", "on", "overdue", "afterFailures"],
  outputs: ["outputs"],
  resources: ["cpus", "memory", "gpus", "pids", "named"],
  oomPolicy: ["oomPolicy"],
  gpuMemory: ["gpuMemory"],
  gpuModel: ["gpuModel"],
  preemptible: ["preemptible"],
  pool: ["pool"],
  driver: ["driver"],
  image: ["image"],
  driverOptions: ["driverOptions"],
};

/** A token that is restricted to some types cannot set these. `stdin` depends on its uploads. */
export const refusedIfRestricted: readonly OptionName[] = Object.entries(rowsOfField)
  .filter(([field]) => field !== "stdin" && restrictedFields[field as UserFieldName] !== "free")
  .flatMap(([, rows]) => rows);
