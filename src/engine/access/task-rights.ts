import type { AccessToken } from "../../core/access/access-token.ts";
import { isLimited, type Rights } from "../../core/access/owner.ts";
import { driverWithin, narrowed, withRights } from "../../core/rights/rights.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { EngineOptions } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";
import { timeoutMaxOf } from "../membership/timeout-max.ts";
import type { Tokens } from "./tokens.ts";

interface TaskRightsDeps {
  readonly options: EngineOptions;
  readonly members: Members;
}

/** The spec after a caller with these rights has submitted it, changed it or started it again. */
export function underRights(spec: TaskSpec, caller: Rights | undefined): TaskSpec {
  const rights = narrowed(spec.rights, caller);
  return rights ? withRights(spec, rights) : spec;
}

/** What the submitter of `asked` must know about the effect of these rights. */
export function rightsWarnings(asked: TaskSpec, rights: Rights | undefined): readonly string[] {
  if (driverWithin(rights, asked.driver) === asked.driver) return [];
  return ["this token has limits, so the task takes a slot and uses the driver local"];
}

/** The live nodes on which a task can get around its limits. Empty if no token has limits. */
export function unconfinedNodes(deps: TaskRightsDeps & { readonly tokens: Tokens }): string[] {
  const { options, members, tokens } = deps;
  const hasTimeoutMax = timeoutMaxOf(deps) !== undefined;
  const hasLimits = (token: AccessToken) =>
    isLimited(token) || (hasTimeoutMax && token.scope === "submit" && !token.types);
  if (tokens.where((token) => !token.revoked && hasLimits(token)).length === 0) return [];
  const others = members.others().flatMap((id) => members.find(id)?.member ?? []);
  const workers = others.filter(({ groups }) => groups.some(({ slots }) => slots > 0));
  return [...(options.slots > 0 ? [options] : []), ...workers]
    .filter(({ confinesTasks }) => confinesTasks !== true)
    .map(({ name }) => name)
    .toSorted();
}
