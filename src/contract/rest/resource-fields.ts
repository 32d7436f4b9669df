import { Type } from "typebox";

import { readGpuMemory, readGpuModels } from "../../core/resources/gpu-options.ts";
import { oomPolicies } from "../../core/resources/oom-policy.ts";
import { readResources, resourceNameProblem } from "../../core/resources/parse-resources.ts";
import { describeBadPoolName, isPoolName } from "../../core/spec/pool-rule.ts";
import { invalid } from "../schema/text-checks.ts";
import { restField } from "./rest-field.ts";

/** The options that say what a task needs of its node, and how it shares that. */
export const resourceFields = {
  resources: restField({
    field: "resources",
    body: Type.Record(Type.String(), Type.Union([Type.Number(), Type.String(), Type.Null()]), {
      examples: [{ cpus: 1.5, memory: "2GB" }],
    }),
    description:
      'What the task needs of its node: `cpus`, `memory` (bytes, or a size such as "2GB"), `gpus` (a whole number, or a share of one GPU such as 0.25), `pids` and named counts. Each key replaces the type\'s. In an edit, a null value removes the key.',
    onNull: "removes all of them",
    view: Type.Record(Type.String(), Type.Number(), {
      description: "What the task needs of its node. `memory` is in bytes.",
      examples: [{}],
    }),
    parse: parseResources,
  }),
  oomPolicy: restField({
    field: "oomPolicy",
    body: Type.Enum(oomPolicies),
    description:
      "What happens at the memory limit: `kill` ends the task, and `continue` kills only its largest process. Overrides the type's.",
    onNull: "restores the default, which is `continue` only for an interactive task",
    view: Type.Union([Type.Enum(oomPolicies), Type.Null()], {
      description: "What happens at the memory limit. Null for the default.",
    }),
    parse: (given) => given,
  }),
  gpuMemory: restField({
    field: "gpuMemory",
    body: Type.Union([Type.Number(), Type.String()], { examples: ["20GB"] }),
    description:
      'Run only on GPUs with at least this much memory: bytes, or a size such as "20GB". Implies one GPU. Overrides the type\'s; 0 accepts any size.',
    onNull: "accepts any size",
    view: Type.Union([Type.Number(), Type.Null()], {
      description: "The least memory of each of its GPUs, in bytes.",
    }),
    parse: (given) => readGpuMemory(given, refusing("gpuMemory", given)),
  }),
  gpuModel: restField({
    field: "gpuModel",
    body: Type.Union([Type.Unsafe<readonly string[]>(Type.Array(Type.String())), Type.String()], {
      examples: [["h100", "l40s"]],
    }),
    description:
      "Run only on GPUs of one of these models: a list, or names separated by commas. Implies one GPU. Replaces the type's; an empty list accepts any model.",
    onNull: "accepts any model",
    view: Type.Unsafe<readonly string[]>(
      Type.Array(Type.String(), {
        description: "The GPU models that it accepts. Empty for any.",
        examples: [[]],
      }),
    ),
    parse: (given) => readGpuModels(given, refusing("gpuModel", given)),
  }),
  preemptible: restField({
    field: "preemptible",
    body: Type.Boolean(),
    description:
      "The task may be stopped for an ordinary task, and is safe to start again. It does not count toward `gpus_per_owner`. Overrides the type's.",
    view: Type.Boolean({ description: "It may be stopped for an ordinary task, and start again." }),
    parse: (given) => given,
  }),
  pool: restField({
    field: "pool",
    body: Type.String({ examples: ["db"] }),
    description:
      "Count the task against the limit of this pool. Only for a type without `[concurrency]`.",
    onNull: "leaves the pool",
    view: Type.Union([Type.String(), Type.Null()], {
      description: "The pool whose limit applies to the task.",
    }),
    parse(given) {
      if (isPoolName(given)) return given;
      throw invalid("pool", describeBadPoolName(given));
    },
  }),
};

function parseResources(
  given: Readonly<Record<string, number | string | null>>,
): Readonly<Record<string, number | null>> {
  const pairs = Object.entries(given);
  const removed = pairs.filter(([, amount]) => amount === null).map(([name]) => name);
  for (const name of removed) {
    const problem = resourceNameProblem(name, "task");
    if (problem !== undefined) throw invalid("resources", problem);
  }
  const table = Object.fromEntries(pairs.filter(([, amount]) => amount !== null));
  const amounts = readResources(table, "task", (key, sentence) => {
    throw invalid(key, sentence);
  });
  return { ...Object.fromEntries(removed.map((name) => [name, null])), ...amounts };
}

function refusing(field: string, given: unknown) {
  return (advice: string): never => {
    throw invalid(field, `${field} is ${JSON.stringify(given).slice(0, 80)}; ${advice}.`);
  };
}
