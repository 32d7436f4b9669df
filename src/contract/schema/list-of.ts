import Type, { type TSchema } from "typebox";

/** A list that nobody changes. */
export function listOf<T extends TSchema>(schema: T) {
  return Type.Immutable(Type.Array(schema));
}
