// Gives an attempt the secrets that its submitter passed (docs/security.md#your-own-secrets).

import type { TaskRecord } from "../../core/record/record.ts";
import { secretUploadsOf } from "../../core/spec/file-reference.ts";
import type { Environment } from "../../core/task-type/environment.ts";
import { acceptsVariable } from "../../core/task-type/run-variables.ts";
import type { DriverRequest } from "../../ports/driver.ts";
import type { Replica } from "../replica/replica.ts";
import { notUnsealed, unsealAll, type UnsealDeps } from "./caller-environment.ts";
import type { ReadyPlan } from "./run-plan.ts";
import type { Prepared, StartHook, StartingAttempt } from "./start-hooks.ts";

export interface TaskSecretsDeps extends UnsealDeps {
  readonly replica: Replica;
}

/** Add it after the hook of a sealed environment, which it overrides, and before that of packs. */
export function createSecretsHook(deps: TaskSecretsDeps): StartHook {
  async function prepare({ task, plan, request }: StartingAttempt): Promise<Prepared> {
    try {
      const values = await openSecrets(deps, task.working);
      return { kind: "ready", request: withSecrets(deps, plan, request, values) };
    } catch (error) {
      return notUnsealed(error);
    }
  }
  return (starting) => {
    const { spec } = starting.task.working.decided;
    return secretUploadsOf(spec).length === 0 ? undefined : prepare(starting);
  };
}

/**
 * Decrypts the task's secrets. From then on, the node masks them in what the task reports.
 * @throws NODE_AWAY, FILES_GONE, SECRET_MISSING
 */
export async function openSecrets(deps: TaskSecretsDeps, record: TaskRecord): Promise<Environment> {
  const opened = await unsealAll(deps, record, secretUploadsOf(record.decided.spec));
  const isInUse = (id: TaskRecord["id"]) => deps.replica.live(id) !== undefined;
  for (const { upload, variables } of opened)
    deps.secrets.remember(record.id, upload.sha256, Object.values(variables), isInUse);
  return Object.fromEntries(opened.flatMap(({ variables }) => Object.entries(variables)));
}

/** Like a run's variables, a secret reaches a strict type only if that type declares it. */
export function withSecrets(
  { options }: Pick<UnsealDeps, "options">,
  { type, fixed }: ReadyPlan,
  request: DriverRequest,
  values: Environment,
): DriverRequest {
  const given = Object.entries(values).filter(
    ([name]) => !fixed.includes(name) && acceptsVariable(type, name, options.strictEnvironment),
  );
  if (given.length === 0) return request;
  const names = given.map(([name]) => name);
  const { environment, masked = [], input } = request;
  return {
    ...request,
    environment: { ...environment, ...Object.fromEntries(given) },
    masked: [...new Set([...masked, ...names])],
    // A container lacks the inherited variables, and the node may have one with the same name.
    ...(input && {
      input: { ...input, inherited: input.inherited.filter((name) => !names.includes(name)) },
    }),
  };
}
