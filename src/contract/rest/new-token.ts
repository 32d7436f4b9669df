import type { Static } from "typebox";

import { reservedNames } from "../../core/access/caller.ts";
import type { NewToken } from "../../core/access/new-token.ts";
import { personLimits } from "../../core/access/person.ts";
import { adviseOnDuration, parseDuration } from "../../core/duration.ts";
import { limits } from "../../core/limits.ts";
import { isTypeName, typeNameAdvice } from "../../core/spec/type-name.ts";
import type { NewTokenBody } from "../routes/access.ts";
import { invalid } from "../schema/text-checks.ts";

/** Token names appear unescaped in logs, in tasks and on command lines. */
const namePattern = /^[A-Za-z0-9](?:[\w.@-]{0,62}[A-Za-z0-9])?$/;

/** @throws FIELD_INVALID */
export function parseNewToken({
  scope,
  types,
  name,
  expires,
  ...owner
}: Static<typeof NewTokenBody>): NewToken {
  if (name !== undefined && !namePattern.test(name)) {
    throw invalid(
      "name",
      "name is not a valid token name; use up to 64 letters, digits, dots, dashes and @, such as ci or ann@desk.",
    );
  }
  const lifeMs = expires === undefined ? undefined : parseDuration(expires);
  if (expires !== undefined && (lifeMs === undefined || lifeMs === 0)) {
    const shown = JSON.stringify(expires).slice(0, 80);
    throw invalid(
      "expires",
      `expires is ${shown}, which is not a valid duration; ${adviseOnDuration(expires)}.`,
    );
  }
  return {
    scope,
    ...parseAccount({ scope, ...owner }),
    ...parseOwner({ scope, ...owner }),
    ...(types === undefined ? {} : { types: parseTypes(scope, types) }),
    ...(name === undefined ? {} : { name }),
    ...(lifeMs === undefined ? {} : { lifeMs }),
  };
}

function parseAccount({
  scope,
  account,
  user = account,
}: Static<typeof NewTokenBody>): Partial<NewToken> {
  if (account === undefined) return {};
  if (user !== account)
    throw invalid("user", "the account owns the token's tasks; leave out user.");
  return { account, user, ...(scope !== "admin" && personLimits) };
}

function parseOwner({
  scope,
  user,
  own,
  maxPriority,
}: Static<typeof NewTokenBody>): Partial<NewToken> {
  if (user !== undefined && (!namePattern.test(user) || reservedNames.includes(user))) {
    throw invalid(
      "user",
      `user must have 1 to 64 letters, digits, dots, dashes and @, and cannot be ${reservedNames.join(" or ")}.`,
    );
  }
  const limited = { ...(own && { own }), ...(maxPriority !== undefined && { maxPriority }) };
  const [field] = Object.keys(limited);
  if (scope === "admin" && field !== undefined) {
    throw invalid(
      field,
      `${field} cannot limit an admin token, which can create others; use scope submit.`,
    );
  }
  return { ...(user && { user }), ...limited };
}

function parseTypes(scope: NewToken["scope"], given: readonly string[]): readonly string[] {
  if (scope === "admin") {
    throw invalid(
      "types",
      "an admin token cannot be restricted to task types; use scope read or submit.",
    );
  }
  const types = [...new Set(given)].toSorted();
  if (types.length === 0 || types.length > limits.tokenTypesMax) {
    throw invalid(
      "types",
      `types must list 1 to ${limits.tokenTypesMax} task types; omit it for an unrestricted token.`,
    );
  }
  const wrong = types.find((type) => !isTypeName(type));
  if (wrong === undefined) return types;
  const shown = JSON.stringify(wrong.slice(0, 80));
  throw invalid("types", `${shown} is not a valid task type name; ${typeNameAdvice}.`);
}
