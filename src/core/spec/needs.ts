import type { Person } from "../access/owner.ts";
import { type Requirements, userTags, taskSecretsFeature } from "../features.ts";
import { type GpuOptions, pickGpuOptions } from "../resources/gpu-options.ts";
import { inOrder, type Resources } from "../resources/resources.ts";
import type { FileReference } from "./file-reference.ts";
import { submittedFileOf, versionOfFile } from "./submitted-file.ts";

/** The requirements that a worker must meet to run a task. */
export type Needs = Pick<Requirements, "requires"> &
  Person &
  GpuOptions & {
    readonly type: string;
    /** Set if the type is a submitted file, which its name does not identify. */
    readonly fileVersion?: string;
    readonly tags: readonly string[];
    readonly resources?: Resources;
    readonly preemptible?: boolean;
    readonly driver?: string;
    /** Set only with `driver`, which may be unable to pass the step's secrets. */
    readonly step?: string;
  };

/** Takes them from a spec. */
export function needsOf(spec: Needs & { readonly files?: readonly FileReference[] }): Needs {
  const { type, tags, requires, resources, preemptible, driver, step, account, asTaskUser } = spec;
  const file = spec.files && submittedFileOf({ type, files: spec.files });
  const fileVersion = file ? versionOfFile(file.sha256) : spec.fileVersion;
  return {
    type,
    ...(fileVersion !== undefined && { fileVersion }),
    tags: userTags(tags),
    ...(requires && { requires }),
    ...(resources && { resources, ...pickGpuOptions(spec) }),
    ...(preemptible && { preemptible }),
    ...(driver !== undefined && { driver, ...(step !== undefined && { step }) }),
    ...(account !== undefined && { account, ...(asTaskUser && { asTaskUser }) }),
  };
}

/** Whether the task has secrets of its submitter, as opposed to those of its type. */
export function hasOwnSecrets({ requires }: Needs): boolean {
  return requires?.includes(taskSecretsFeature) === true;
}

/** Each plan asks for the keys of all waiting tasks, several times. */
const knownKeys = new WeakMap<Needs, string>();

/** Equal needs give equal keys. Tasks with the same key share a ready queue. */
export function needsKey(needs: Needs): string {
  let key = knownKeys.get(needs);
  if (key === undefined) knownKeys.set(needs, (key = computeKey(needs)));
  return key;
}

function computeKey(needs: Needs): string {
  return JSON.stringify([
    needs.type,
    needs.fileVersion,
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
