import type { RunControl } from "../../core/driver/control.ts";
import type { RunIo } from "../../core/stream/request.ts";
import { countOf, type Fields, LineFault, objectOf, textOf } from "./line-fields.ts";

/** Reads the optional field `control`, ready to be spread. */
export function controlFieldOf(line: Fields): { readonly control?: RunControl } {
  if (line["control"] === undefined) return {};
  const fields = objectOf(line["control"], "control");
  return {
    control: {
      subject: textOf(fields, "subject"),
      stop: argvOf(fields, "stop"),
      teardown: argvOf(fields, "teardown"),
      environment: environmentOf(fields),
    },
  };
}

/** The same for `io`. */
export function ioFieldOf(line: Fields): { readonly io?: RunIo } {
  if (line["io"] === undefined) return {};
  const { terminal, isInteractive, isUnattended } = objectOf(line["io"], "io");
  const size = terminal === undefined ? undefined : objectOf(terminal, "terminal");
  return {
    io: {
      ...(size && { terminal: { columns: countOf(size, "columns"), rows: countOf(size, "rows") } }),
      ...(isInteractive === true && { isInteractive }),
      ...(isUnattended === true && { isUnattended }),
    },
  };
}

export function argvOf(fields: Fields, name: string): readonly string[] {
  const argv = fields[name];
  if (Array.isArray(argv) && argv.length > 0 && argv.every(isText)) return argv;
  throw new LineFault(`${name} is not a non-empty array of strings`);
}

export function environmentOf(fields: Fields): Readonly<Record<string, string>> {
  const environment = objectOf(fields["environment"], "environment");
  for (const name in environment) textOf(environment, name);
  return environment as Readonly<Record<string, string>>;
}

export function isText(value: unknown): value is string {
  return typeof value === "string";
}
