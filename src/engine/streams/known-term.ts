import { isInContainer, type TaskDriver } from "../../core/driver/choice.ts";
import { undefinedIf } from "../../core/errors.ts";
import { fallbackTerm, hasInlineTerminfo, terminfoPaths } from "../../core/stream/terminfo.ts";
import type { Environment } from "../../core/task-type/environment.ts";
import type { Files } from "../../ports/files.ts";

/**
 * The `TERM` for a command with `environment` whose client has `term`. A node that describes
 * neither that nor the fallback keeps its database in an unknown place, so `term` stays.
 */
export async function knownTerm(
  files: Pick<Files, "pathExists">,
  task: TaskDriver,
  term: string | undefined,
  environment: Environment,
): Promise<string> {
  async function isDescribed(name: string): Promise<boolean> {
    for (const path of terminfoPaths(name, environment)) {
      if (await files.pathExists(path).catch(undefinedIf("STORE_UNAVAILABLE"))) return true;
    }
    return false;
  }

  if (term === undefined || term === fallbackTerm) return fallbackTerm;
  // A container's entry script looks in its image.
  if (isInContainer(task) || hasInlineTerminfo(environment)) return term;
  return (await isDescribed(term)) || !(await isDescribed(fallbackTerm)) ? term : fallbackTerm;
}
