import type { TaskId } from "../../core/ids.ts";
import { maskText } from "../../core/log/masker.ts";
import type { JournalStarting } from "../../core/store/journal.ts";
import { hiddenValues } from "../../core/task-type/hidden-values.ts";
import { masked } from "../../core/task-type/mask.ts";
import { recordedVariables } from "../../core/task-type/run-variables.ts";
import type { RunRequest } from "../../ports/runner.ts";
import type { Secrets } from "../access/secrets.ts";
import type { Replica } from "../replica/replica.ts";
import { type UnsealDeps, unsealEnvironment } from "./caller-environment.ts";

/** Call it when the request's environment is final. */
export function withHidden<Request extends RunRequest>(request: Request): Request {
  const hidden = hiddenValues(request.environment);
  return hidden.length === 0 ? request : { ...request, hidden };
}

/**
 * Replaces the secrets and the hidden values of a task in text that it has reported, or the whole
 * text if those values are not known.
 */
export function maskReported(
  { replica, secrets }: { readonly replica: Replica; readonly secrets: Secrets },
  runs: Iterable<Pick<RunRequest, "id" | "hidden"> & { readonly launched: boolean }>,
  id: TaskId,
  text: string,
): string {
  const spec = replica.live(id)?.working.decided.spec ?? { type: "", files: [] };
  const launched = [...runs].filter((run) => run.id === id && run.launched);
  if (text !== "" && launched.some((run) => run.hidden === undefined)) return masked;
  const hidden = launched.flatMap((run) => run.hidden ?? []);
  return maskText(secrets.mask(spec, text), hidden);
}

/**
 * The hidden values of an attempt that an earlier daemon started, which stored none of them.
 * Undefined if they cannot all be found: then nothing that the attempt reports may be shown. Never
 * rejects.
 */
export async function recallHidden(
  deps: UnsealDeps & { readonly replica: Replica },
  id: TaskId,
  { typeEnvironment }: JournalStarting,
): Promise<readonly string[] | undefined> {
  try {
    const record = deps.replica.live(id)?.working ?? (await deps.replica.fetch(id));
    // Only the keeper knows the variables of an attached client.
    if (record === undefined || record.decided.spec.here) return undefined;
    const sealed = await unsealEnvironment(deps, record);
    const ofNode = [deps.options.baseEnvironment, typeEnvironment];
    return hiddenValues(...ofNode, sealed, recordedVariables(record.decided.spec));
  } catch (error) {
    const message = "could not read the variables of a running task, so its reports are withheld";
    deps.ports.log.warn(message, { task: id, error });
    return undefined;
  }
}
