import { Type, type Static, type TSchema } from "typebox";

import type { UserFieldName, UserFieldChanges } from "../../core/spec/user-fields.ts";
import { invalid } from "../schema/text-checks.ts";

/**
 * One of a task's options in the REST API. Request schemas, parsers and client types derive from
 * it.
 */
export interface RestField<Name extends UserFieldName, Body extends TSchema, View extends TSchema> {
  /** Its name in the spec. */
  readonly field: Name;
  readonly body: Body;
  readonly description: string;
  /** What an edit that sets it to null does. Absent if it cannot be cleared. */
  readonly onNull?: string;
  readonly view: View;
  /** @throws FIELD_INVALID */
  parse(given: Static<Body>): NonNullable<UserFieldChanges[Name]>;
}

export function restField<Name extends UserFieldName, Body extends TSchema, View extends TSchema>(
  declaration: RestField<Name, Body, View>,
) {
  return declaration;
}

export function scalarMap(example: Readonly<Record<string, string>>) {
  const scalar = Type.Union([Type.String(), Type.Number(), Type.Boolean(), Type.Null()]);
  return Type.Record(Type.String(), scalar, { examples: [example] });
}

export function refuse(name: string, given: unknown, expected: string): never {
  throw invalid(
    name,
    `${name} is ${JSON.stringify(given).slice(0, 80)}, which is not ${expected}.`,
  );
}
