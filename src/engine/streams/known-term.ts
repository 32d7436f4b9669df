import type { Person } from "../../core/access/owner.ts";
import { runsAs } from "../../core/access/person.ts";
import { isInContainer, type TaskDriver } from "../../core/driver/choice.ts";
import { undefinedIf } from "../../core/errors.ts";
import { fallbackTerm, hasInlineTerminfo, terminfoPaths } from "../../core/stream/terminfo.ts";
import type { Environment } from "../../core/task-type/environment.ts";
import type { EnginePorts } from "../base/ports.ts";

/**
 * The `TERM` for a command with `environment` whose client has `term`. A node that describes
 * neither that nor the fallback keeps its database in an unknown place, so `term` stays.
 */
export async function knownTerm(
  { accounts, files }: Pick<EnginePorts, "accounts" | "files">,
  task: TaskDriver & Person,
  term: string | undefined,
  environment: Environment,
): Promise<string> {
  const user = runsAs(task);
  const account = user === undefined ? undefined : await accounts?.find(user);

  async function isDescribed(name: string): Promise<boolean> {
    const paths = terminfoPaths(name, { ...(account && { HOME: account.home }), ...environment });
    if (accounts !== undefined)
      return (await accounts.seesAny(user, paths).catch(undefinedIf("STORE_UNAVAILABLE"))) === true;
    for (const path of paths) {
      if (await files.pathExists(path).catch(undefinedIf("STORE_UNAVAILABLE"))) return true;
    }
    return false;
  }

  if (term === undefined || term === fallbackTerm) return fallbackTerm;
  // A container's entry script looks in its image.
  if (isInContainer(task) || hasInlineTerminfo(environment)) return term;
  return (await isDescribed(term)) || !(await isDescribed(fallbackTerm)) ? term : fallbackTerm;
}
