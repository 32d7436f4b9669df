import type { TaskId } from "../../core/ids.ts";
import { maskText } from "../../core/log/masker.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { JournalStarting } from "../../core/store/journal.ts";
import { hiddenValues } from "../../core/task-type/hidden-values.ts";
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

/** Replaces the secrets and the hidden values of a task in text that it has reported. */
export function maskReported(
  { replica, secrets }: { readonly replica: Replica; readonly secrets: Secrets },
  runs: Iterable<Pick<RunRequest, "id" | "hidden">>,
  id: TaskId,
  text: string,
): string {
  const spec = replica.live(id)?.working.decided.spec ?? { type: "", files: [] };
  const hidden = [...runs].flatMap((run) => (run.id === id && run.hidden) || []);
  return maskText(secrets.mask(spec, text), hidden);
}

/**
 * The hidden values of an attempt that an earlier daemon started, which stored none of them. Those
 * of an attached client are known only to the keeper. Never rejects.
 */
export async function recallHidden(
  deps: UnsealDeps,
  record: TaskRecord | undefined,
  { typeEnvironment }: JournalStarting,
): Promise<readonly string[]> {
  const ofNode = [deps.options.baseEnvironment, typeEnvironment];
  if (record === undefined) return hiddenValues(...ofNode);
  const sealed = await unsealEnvironment(deps, record).catch((error: unknown) => {
    deps.ports.log.warn("could not read a sealed environment", { task: record.id, error });
    return {};
  });
  return hiddenValues(...ofNode, sealed, recordedVariables(record.decided.spec));
}
