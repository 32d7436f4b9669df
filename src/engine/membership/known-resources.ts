import { didYouMean } from "../../core/did-you-mean.ts";
import { BlanketError } from "../../core/errors.ts";
import { adviseOnOption } from "../../core/resources/parse-resources.ts";
import { isPortResource } from "../../core/resources/ports.ts";
import { builtInResources, gpuShareKey } from "../../core/resources/resources.ts";
import type { EngineOptions } from "../base/ports.ts";
import { isRemoteDriver } from "./known-drivers.ts";
import type { Members } from "./members.ts";

interface KnownResourcesDeps {
  readonly options: EngineOptions;
  readonly members: Members;
}

/**
 * A task would wait forever for a misspelled resource. Members that are down count, because they
 * may return. A driver that is not local has its own names for resources.
 * @throws FIELD_INVALID
 */
export function assertResourcesKnown(
  { options, members }: KnownResourcesDeps,
  names: readonly string[],
  driver: string | undefined,
): void {
  if (names.every((name) => builtInResources.includes(name))) return;
  if (isRemoteDriver({ members }, driver)) {
    if (!names.includes(gpuShareKey)) return;
    const message = `the driver ${driver} cannot share a GPU between jobs; ask for whole GPUs, or run the task on a node, such as one of an allocation.`;
    throw new BlanketError("FIELD_INVALID", message, { field: "resources.gpus" });
  }
  const offered = members
    .all()
    .filter(({ status, member }) => status !== "retired" && member.id !== options.nodeId)
    .flatMap(({ member }) => Object.keys(member.capacity ?? {}));
  const known = [...builtInResources, ...Object.keys(options.capacity?.amounts ?? {}), ...offered];
  const name = names.find(
    (each) => !known.includes(each) && !isPortResource(each) && each !== gpuShareKey,
  );
  if (name === undefined) return;
  const meant = didYouMean(name, known);
  const declare = `add ${name} = 1 to [resources] in the config of a node that has it`;
  const advice =
    meant === undefined ? `${adviseOnOption(name) ?? declare}.` : `did you mean ${meant}?`;
  throw new BlanketError("FIELD_INVALID", `no node has the resource ${name}; ${advice}`, {
    field: `resources.${name}`,
  });
}
