import { isTable } from "./is-table.ts";

type Fields = Readonly<Record<string, unknown>>;

/** JSON Merge Patch (RFC 7396). */
export function patched(target: object, patch: object): Fields {
  const changes = Object.entries(patch).map(([name, value]): [string, unknown] => {
    const before: unknown = Object.hasOwn(target, name) ? (target as Fields)[name] : undefined;
    return [name, isTable(value) ? patched(isTable(before) ? before : {}, value) : value];
  });
  const fields = Object.entries({ ...target, ...Object.fromEntries(changes) });
  return Object.fromEntries(fields.filter(([, value]) => value !== null));
}
