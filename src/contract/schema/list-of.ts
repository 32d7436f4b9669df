import Type, { type TSchema } from "typebox";

/** A readonly array. */
export function listOf<T extends TSchema>(schema: T) {
  return Type.Immutable(Type.Array(schema));
}
