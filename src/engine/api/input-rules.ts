import { BlanketError } from "../../core/errors.ts";
import { inputRulesOf, type InputRules } from "../../core/rights/restriction.ts";
import { isSubmittedType } from "../../core/spec/submitted-file.ts";
import { environmentError, undeclaredVariables } from "../../core/task-type/environment.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";
import { typeInvalid } from "../submission/submission-spec.ts";
import { createTypeApi } from "./task-types.ts";

export interface InputRulesDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
}

/** Asks another node if this one lacks the type. @throws TYPE_UNKNOWN, TYPE_INVALID, NODE_AWAY */
export async function fetchInputRules(deps: InputRulesDeps, type: string): Promise<InputRules> {
  const entry = await createTypeApi(deps)
    .type(type)
    .catch((error: unknown) => {
      if (!(error instanceof BlanketError) || error.code !== "TYPE_NOT_FOUND") throw error;
      throw new BlanketError("TYPE_UNKNOWN", error.message, error.details);
    });
  if (entry.document === null || entry.problems.length > 0) throw typeInvalid(entry);
  return inputRulesOf(type, entry.document);
}

/** Also fetches the rules of the types that a workflow's steps run. @throws the same errors */
export async function fetchAllRules(deps: InputRulesDeps, type: string): Promise<InputRules> {
  const rules = await fetchInputRules(deps, type);
  const inner: InputRules[] = [];
  // A set visits the names that are added during the loop, and each only once.
  const names = new Set(rules.stepTypes);
  for (const name of names) {
    const found = await fetchInputRules(deps, name);
    inner.push(found);
    for (const next of found.stepTypes) names.add(next);
  }
  return { ...rules, inner };
}

/** Whether the node's configuration, or its copy of the type, sets `strict_environment`. */
export function isStrict({ ports, options }: InputRulesDeps, type: string): boolean {
  return options.strictEnvironment === true || ports.types.lookup(type)?.type?.isStrict === true;
}

/**
 * Applies `strict_environment`. In an edit, null removes a variable, which is always allowed.
 * @throws ENVIRONMENT_INVALID, and the errors of `fetchInputRules`
 */
export async function assertDeclared(
  deps: InputRulesDeps,
  { type, environment = {} }: { readonly type: string; readonly environment?: object },
): Promise<void> {
  if (isSubmittedType(type)) {
    const message = `${deps.options.name} sets strict_environment, so it takes no submitted file, which could declare any variable; store ${type} with \`blanket apply\`.`;
    throw new BlanketError("ENVIRONMENT_INVALID", message, { type });
  }
  const names = Object.entries(environment).flatMap(([name, value]) =>
    value === null ? [] : [name],
  );
  if (names.length === 0) return;
  const problems = undeclaredVariables(await fetchInputRules(deps, type), names);
  if (problems.length > 0) throw environmentError(problems);
}
