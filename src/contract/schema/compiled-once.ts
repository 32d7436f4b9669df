import Type, { type Static, type TSchema } from "typebox";
import { Compile } from "typebox/compile";

/**
 * `schema` as a part of larger ones that is compiled once, when it is first needed. Otherwise its
 * code would be repeated wherever it stands: the frames between nodes, with a task's value and spec
 * in nearly all of them, took 150 ms to compile.
 */
export function compiledOnce<T extends TSchema>(schema: T) {
  let validator: { Check(value: unknown): boolean } | undefined;
  return Type.Refine(Type.Unsafe<Static<T>>({}), (value) => {
    validator ??= Compile(schema);
    return validator.Check(value);
  });
}
