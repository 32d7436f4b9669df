import { sameData } from "../../../core/compare.ts";
import { memberEnvironment } from "../../../core/group/member-records.ts";
import { hexOf } from "../../../core/ids.ts";
import { jobVariables } from "../../../core/job-script/variables.ts";
import {
  type Manifest,
  type ManifestItem,
  manifestPrefix,
  shieldPrefix,
} from "../../../core/pack/report.ts";
import { secretNamesOf } from "../../../core/spec/file-reference.ts";
import { dueOffsets, type Pack } from "../../../core/spec/pack.ts";
import type { TaskSpec } from "../../../core/spec/spec.ts";
import { boundedTimeout } from "../../../core/spec/timeout-max.ts";
import { maskDerived, maskValue } from "../../../core/task-type/mask.ts";
import type { RunRequest } from "../../../ports/runner.ts";
import { errorMessage } from "../../base/session.ts";
import { type AttemptPlanDeps, fillDirectory } from "../../execution/attempt-plan.ts";
import { planCommand, type ReadyPlan } from "../../execution/run-plan.ts";
import type { Prepared, StartHook, StartingAttempt } from "../../execution/start-hooks.ts";
import { dataPlacesOf } from "../../execution/task-data.ts";
import { isTemporary } from "../availability.ts";
import type { InputsDeps } from "../inputs.ts";
import type { ReadSource, Source } from "./source.ts";

type Deps = InputsDeps & AttemptPlanDeps;

/** Makes the directory of a pack, with the commands of its items, and has the runner start. */
export function createPackHook(deps: Deps, sourceOf: ReadSource): StartHook {
  return (starting) => {
    const { member } = starting.task.working.decided.spec;
    const pack = member?.pack;
    if (member === undefined || pack === undefined) return undefined;
    return sourceOf(member)
      .then((source) => prepare(deps, starting, pack, source))
      .catch((error: unknown): Prepared => {
        const reason = errorMessage(error);
        if (!isTemporary(error)) return { kind: "failed", reason };
        deps.ports.log.warn("could not prepare a pack", { task: starting.task.id, reason });
        return { kind: "incomplete" };
      });
  };
}

async function prepare(
  deps: Deps,
  { task, plan }: StartingAttempt,
  pack: Pack,
  source: Source,
): Promise<Prepared> {
  const { spec } = task.working.decided;
  const { argv, masked = [], timeoutMs, killGraceMs } = plan.request;
  const items = dueOffsets(pack).map((offset) =>
    planItem(deps, { plan, spec, source }, pack, offset),
  );
  const { outputs = [], optionalOutputs = [], retry } = source.step.spec;
  const { failuresMax = items.length } = pack;
  const rules = { timeoutMs, killGraceMs, retry, failuresMax, outputs, optionalOutputs };
  const { logBytesMax, slots } = deps.options;
  const manifest: Manifest = {
    argv,
    items,
    masked,
    ...rules,
    ...(spec.data && { data: dataPlacesOf(deps.ports.data, spec) }),
    ...(logBytesMax === undefined ? { slots } : { logBytesMax }),
  };
  // No upload can have this name.
  const name = manifestPrefix + hexOf(deps.ports.random.bytes(8));
  const made = await fillDirectory(deps, task, {
    ...plan,
    directory: { ...plan.directory, manifest: { name, text: JSON.stringify(manifest) } },
  });
  return made.kind === "ready"
    ? { ...made, request: runnerRequest(deps, spec, plan.request, name) }
    : made;
}

/** The item gets the command and the variables that it would have as a member of its own. */
function planItem(
  { options }: Deps,
  { plan, spec, source }: { plan: ReadyPlan; spec: TaskSpec; source: Source },
  { position }: Pack,
  offset: number,
): ManifestItem {
  const { group, step, items } = source;
  const [index, item] = [items.indexAt(position + offset), items.at(position + offset)];
  const ofItem = {
    ...spec,
    environment: memberEnvironment(group.decided.spec, step, spec.inherited, { index, item }),
    ...(spec.member && { member: { ...spec.member, index, item: item.text } }),
  };
  const { argv, merged, problem } = planCommand(options, plan.type, ofItem);
  const { columns, later } = group.decided.spec.progress?.tallies[source.number] ?? {};
  const cells = columns?.map((name) => [name, maskValue(name, item.variables[name] ?? "")]);
  const shownText = maskDerived(merged, false).variables["BLANKET_ITEM"] ?? item.text;
  const own = {
    offset,
    index,
    text: item.text,
    ...(shownText !== item.text && { shownText }),
    ...(cells && { row: Object.fromEntries(cells) }),
    ...(later?.includes(position + offset) && { isLater: true as const }),
  };
  if (problem !== undefined) return { ...own, problem };
  const { BLANKET_ITEM: _item, BLANKET_INDEX: _index, ...others } = merged;
  const fixed = [...plan.fixed, ...secretNamesOf(spec)];
  const ofJob = jobVariables(ofItem, plan.request.id, plan.request.directory);
  const changed = Object.entries({ ...ofJob, ...others }).filter(
    ([name, value]) => value !== plan.request.environment[name] && !fixed.includes(name),
  );
  return {
    ...own,
    ...(!sameData(argv, plan.request.argv) && { argv }),
    ...(changed.length > 0 && { variables: Object.fromEntries(changed) }),
  };
}

/** The runner applies the timeout, the limits and the masks to each item. */
function runnerRequest(
  { options }: Deps,
  spec: TaskSpec,
  { masked: _masked, ...request }: RunRequest,
  manifest: string,
): RunRequest {
  const variables = Object.entries(request.environment).map(([name, value]) => [
    /^(?:NODE|UV|LD|OPENSSL)_/.test(name) || name.startsWith(shieldPrefix)
      ? shieldPrefix + name
      : name,
    value,
  ]);
  const { argv, environment } = options.packRunner;
  return {
    ...request,
    argv: [...argv, manifest],
    environment: { ...Object.fromEntries(variables), ...environment },
    // The pack holds its slot from its first item to its last.
    timeoutMs: boundedTimeout(spec, 0),
    ...(request.limits && { limits: { ...request.limits, oomPolicy: "item" } }),
  };
}
