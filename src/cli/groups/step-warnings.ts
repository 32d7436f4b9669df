import { didYouMean } from "../../core/did-you-mean.ts";
import { placeholder } from "./item-placeholder.ts";

/** A step as its valid type file has it. */
type WrittenStep = Readonly<
  Partial<Record<"type" | "command" | "each" | "matrix" | "array", unknown>>
>;

/**
 * Likely mistakes in the `steps` of the valid type `name`. `types` are the names of the types that
 * exist, or undefined if no node was asked.
 */
export function stepWarnings(
  name: string,
  steps: unknown,
  types: readonly string[] | undefined,
): readonly string[] {
  return Object.entries((steps ?? {}) as Readonly<Record<string, WrittenStep>>).flatMap(
    ([step, table]) =>
      [missingType(table, types) ?? [], barePlaceholder(table) ?? []]
        .flat()
        .map((problem) => `the step ${step} of ${name} ${problem}`),
  );
}

function missingType({ type }: WrittenStep, types?: readonly string[]): string | undefined {
  if (typeof type !== "string" || types === undefined || types.includes(type)) return undefined;
  const close = didYouMean(type, types);
  const advice = close === undefined ? "fix the name" : `change it to ${close}`;
  return `runs the type ${type}, which this node does not have; ${advice}, or add that type before you submit the workflow`;
}

function barePlaceholder({ command, each, matrix, array }: WrittenStep): string | undefined {
  if (typeof command !== "string" || (each ?? matrix ?? array) === undefined) return undefined;
  // `find -exec` and `xargs -I` have a `{}` of their own.
  const own = command.replaceAll(/(?:\s-(?:exec|execdir|ok)\s|\bxargs\s).*/g, "");
  const form = placeholder.exec(own)?.[0];
  return (
    form && `has ${form} in its command, which only \`blanket run\` replaces; use "$BLANKET_ITEM"`
  );
}
