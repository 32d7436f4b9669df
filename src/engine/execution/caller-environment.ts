// The environment of `run --here`: from its client, or from a sealed upload if it is detached.

import { runsAs } from "../../core/access/person.ts";
import { isBatchDriver, tableOf } from "../../core/driver/choice.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import { namedId, valueIn } from "../../core/named/named.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import { isGpuVariable } from "../../core/resources/gpu-mask.ts";
import { sealedEnvironmentOf, type FileReference } from "../../core/spec/file-reference.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { scriptVariables } from "../../core/task-type/caller-process.ts";
import type { Environment } from "../../core/task-type/environment.ts";
import { isVariableName } from "../../core/task-type/variable.ts";
import {
  type Envelope,
  envelopeLabel,
  describeSealed,
  sealedUploadGone,
  takesFunctions,
} from "../../core/task/sealed-environment.ts";
import type { RunRequest } from "../../ports/runner.ts";
import type { Secrets } from "../access/secrets.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { errorMessage } from "../base/session.ts";
import { readWholeBlob } from "../files/blob-text.ts";
import { fetchBlobs } from "../files/fetch-blobs.ts";
import type { Members } from "../membership/members.ts";
import { fetchRecords } from "../membership/record-rpc.ts";
import { existsFor } from "./person.ts";
import { weakVariables } from "./run-plan.ts";
import type { Prepared, StartHook, StartingAttempt } from "./start-hooks.ts";

export interface UnsealDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
  readonly secrets: Secrets;
}

/** The caller's variables replace only those of the node, and Blanket's defaults. */
export function callerVariables(
  options: EngineOptions,
  spec: TaskSpec,
  planned: RunRequest["environment"],
  given: Environment,
  hasDefaultMask = false,
): Environment {
  const weak = weakVariables(options, spec);
  // The caller's GPU mask may be of another machine, so it must not alter the node's or a job's.
  const hasGpuMask = tableOf(spec.driver) !== undefined || Object.keys(planned).some(isGpuVariable);
  const kept = Object.entries(given).filter(
    ([name]) =>
      !/^BLANKET_|=|^$/.test(name) &&
      (isVariableName(name) || takesFunctions(spec)) &&
      !(hasGpuMask && isGpuVariable(name)) &&
      !Object.hasOwn(spec.environment, name) &&
      planned[name] === weak[name],
  );
  // Only then does `withStdinAndCwd` add the script.
  const hasScript = spec.cwd !== undefined && takesFunctions(spec);
  const { CUDA_VISIBLE_DEVICES } = given;
  return {
    ...Object.fromEntries(kept),
    ...(hasDefaultMask && CUDA_VISIBLE_DEVICES !== undefined && { CUDA_VISIBLE_DEVICES }),
    ...(hasScript && scriptVariables(given, runsAs(spec) !== undefined)),
  };
}

/** Add it before the hook of packs, which passes the variables on to its items. */
export function createUnsealHook(deps: UnsealDeps): StartHook {
  async function prepare({ task, request, plan }: StartingAttempt): Promise<Prepared> {
    const { spec } = task.working.decided;
    try {
      const given = await unsealEnvironment(deps, task.working);
      const added = callerVariables(
        deps.options,
        spec,
        request.environment,
        given,
        plan.hasDefaultMask,
      );
      const environment = { ...request.environment, ...added };
      const { input } = plan.request;
      const sealed = Object.keys(added);
      const forJob = input && isBatchDriver(spec.driver) && { input: { ...input, sealed } };
      return { kind: "ready", request: { ...request, environment, ...forJob } };
    } catch (error) {
      return notUnsealed(error);
    }
  }
  return (starting) => sealedEnvironmentOf(starting.task.working.decided.spec) && prepare(starting);
}

export function notUnsealed(error: unknown): Prepared {
  if (error instanceof BlanketError && error.code === "NODE_AWAY") return { kind: "incomplete" };
  return { kind: "failed", reason: errorMessage(error) };
}

/** Empty if the task has none. @throws NODE_AWAY, FILES_GONE, SECRET_MISSING */
export async function unsealEnvironment(
  deps: UnsealDeps,
  record: TaskRecord,
): Promise<Environment> {
  const { spec } = record.decided;
  const upload = sealedEnvironmentOf(spec);
  if (upload === undefined) return {};
  return withoutEndedLogin(deps.ports, spec, await unseal(deps, record, upload));
}

/** @throws NODE_AWAY, FILES_GONE, SECRET_MISSING */
export async function unsealAll(
  deps: UnsealDeps,
  record: TaskRecord,
  uploads: readonly FileReference[],
): Promise<readonly { readonly upload: FileReference; readonly variables: Environment }[]> {
  const opened = [];
  for (const upload of uploads)
    opened.push({ upload, variables: await unseal(deps, record, upload) });
  return opened;
}

/** @throws NODE_AWAY, FILES_GONE, SECRET_MISSING */
export async function unseal(
  deps: UnsealDeps,
  record: TaskRecord,
  upload: FileReference,
): Promise<Environment> {
  const { ports, members } = deps;
  const unreachable = await fetchBlobs(deps, [upload], [record.origin, ...votersOf(record)]);
  if (unreachable.length > 0) throw away(unreachable.map(members.nameOf).join(" or "));
  if (!(await ports.files.hasBlob(upload.sha256))) throw sealedUploadGone(upload);
  const bytes = await readWholeBlob(ports, upload.sha256);
  const { key: name, ...encrypted } = JSON.parse(new TextDecoder().decode(bytes)) as Envelope;
  const key = deps.secrets.valueOf(name) ?? (await fetchKey(deps, name));
  const text = key && ports.cipher.withKey(key).decrypt(envelopeLabel, encrypted);
  if (text) return JSON.parse(text) as Environment;
  const { what, advice } = describeSealed(upload);
  const message = `${what} is encrypted with the secret ${name}, which was removed, belongs to another cluster, or was restored without its passphrase; ${advice}.`;
  throw new BlanketError("SECRET_MISSING", message, { secrets: [name] });
}

/** The last logout removes this directory. Programs have a fallback only if it is not named. */
async function withoutEndedLogin(
  ports: EnginePorts,
  spec: TaskSpec,
  given: Environment,
): Promise<Environment> {
  const { XDG_RUNTIME_DIR: directory, ...others } = given;
  if (directory === undefined) return given;
  return (await existsFor(ports, spec, directory).catch(undefinedIf("STORE_UNAVAILABLE")))
    ? given
    : others;
}

/** A node that was away can learn of a task before it learns of the key. */
async function fetchKey({ ports, members }: UnsealDeps, name: string): Promise<string | undefined> {
  const id = namedId(ports.hash, "secret", name);
  let uncertain: string | undefined;
  for (const node of members.others()) {
    const { records, isWhole } = await fetchRecords(members.rpc, node, [id]);
    const secret = valueIn(records[0], "secret");
    const key = secret && ports.cipher.decrypt(name, secret.value);
    if (key !== undefined) return key;
    if (secret !== undefined || !isWhole) uncertain = members.nameOf(node);
  }
  if (uncertain !== undefined) throw away(uncertain);
  return undefined;
}

function away(nodes: string): BlanketError {
  const message = `the task's sealed variables cannot be fetched from ${nodes} now; try again later.`;
  return new BlanketError("NODE_AWAY", message);
}
