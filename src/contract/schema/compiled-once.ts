import Type, { type Static, type TSchema } from "typebox";
import { Compile, type Validator } from "typebox/compile";

/** Compiles on first use. A validator keeps its source text, and a node never uses most of them. */
export function lazyValidator<const T extends TSchema>(schema: T): () => Validator<{}, T> {
  let validator: Validator<{}, T> | undefined;
  return () => (validator ??= Compile(schema));
}

/**
 * Wraps a subschema so that it is compiled once, on first use. Otherwise its code is inlined at
 * every use: the wire frames, most of which contain a task's value and spec, took 150 ms to
 * compile.
 */
export function compiledOnce<T extends TSchema>(schema: T) {
  const validator = lazyValidator<TSchema>(schema);
  return Type.Refine(Type.Unsafe<Static<T>>({}), (value) => validator().Check(value));
}
