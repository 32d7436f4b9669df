import Type, { type Static, type TSchema } from "typebox";
import { Compile } from "typebox/compile";

/**
 * Wraps a subschema so that it is compiled once, on first use. Otherwise its code is inlined at
 * every use: the wire frames, most of which contain a task's value and spec, took 150 ms to
 * compile.
 */
export function compiledOnce<T extends TSchema>(schema: T) {
  let validator: { Check(value: unknown): boolean } | undefined;
  return Type.Refine(Type.Unsafe<Static<T>>({}), (value) => {
    validator ??= Compile(schema);
    return validator.Check(value);
  });
}
