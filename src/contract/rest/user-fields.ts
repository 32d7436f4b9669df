// The schemas and parsers of a task's options, derived from `field-table.ts`.

import { Type, type Static, type TOptional, type TSchema } from "typebox";

import {
  type UserFieldName,
  type UserFields,
  type UserFieldChanges,
  changeUserFields,
} from "../../core/spec/user-fields.ts";
import { restFields } from "./field-table.ts";
import { type RestField, refuse } from "./rest-field.ts";

type RestFields = typeof restFields;
type RestName = keyof RestFields;
type AnyField = RestField<UserFieldName, TSchema, TSchema>;
type NullIfOptional<Name extends RestName> = Extract<
  UserFieldChanges[RestFields[Name]["field"]],
  null
>;

/** The options in the body of a submission. */
export type UserFieldsBody = { readonly [Name in RestName]?: Static<RestFields[Name]["body"]> };

/** The options in the body of an edit. */
export type UserFieldsEditBody = {
  readonly [Name in RestName]?: Static<RestFields[Name]["body"]> | NullIfOptional<Name>;
};

type Properties<Body> = {
  [Name in keyof Body]-?: TOptional<Type.TUnsafe<Exclude<Body[Name], undefined>>>;
};

const entries = Object.entries(restFields) as [RestName, AnyField][];

function mapFields(toSchema: (field: AnyField) => TSchema): unknown {
  return Object.fromEntries(entries.map(([name, field]) => [name, toSchema(field)]));
}

export const submitProperties = mapFields(({ body, description }) =>
  Type.Optional(Type.With(body, { description })),
) as Properties<UserFieldsBody>;

export const editProperties = mapFields(({ body, description, onNull }) => {
  if (onNull === undefined) return Type.Optional(Type.With(body, { description }));
  const { examples } = body as { readonly examples?: unknown[] };
  const options = { description: `${description} null ${onNull}.`, ...(examples && { examples }) };
  return Type.Optional(
    Type.Union([...(Type.IsUnion(body) ? body.anyOf : [body]), Type.Null()], options),
  );
}) as Properties<UserFieldsEditBody>;

export const viewProperties = mapFields(({ view }) => view) as {
  [Name in RestName]: RestFields[Name]["view"];
};

/** Converts the options of a validated submission to their stored form. @throws FIELD_INVALID */
export function parseUserFields(body: UserFieldsBody): Partial<UserFields> {
  const [empty] = Object.entries(body.resources ?? {}).find(([, given]) => given === null) ?? [];
  if (empty !== undefined) {
    refuse(`resources.${empty.slice(0, 80)}`, null, "an amount; give one, or leave the key out");
  }
  return changeUserFields({}, parseUserFieldChanges(body));
}

/** The same for an edit, in which null stays null. @throws FIELD_INVALID */
export function parseUserFieldChanges(body: UserFieldsEditBody): UserFieldChanges {
  const parsed = entries.flatMap(([name, { field, parse }]) => {
    const given = body[name];
    return given === undefined ? [] : [[field, given === null ? null : parse(given)]];
  });
  return Object.fromEntries(parsed) as UserFieldChanges;
}
