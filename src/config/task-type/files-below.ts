import { readdirSync } from "node:fs";
import { join } from "node:path";

import { orUndefined } from "../../core/errors.ts";
import { typeNameOf } from "./type-file-name.ts";
import { whyNotAType } from "./type-format.ts";

/** The type files in the subdirectories of a path. It follows no link, and skips hidden folders. */
export function typeFilesBelow(path: string, isTop = true): readonly string[] {
  const entries = orUndefined(() => readdirSync(path, { withFileTypes: true })) ?? [];
  return entries
    .toSorted((a, b) => a.name.localeCompare(b.name))
    .flatMap((entry) => {
      const inner = join(path, entry.name);
      if (!entry.isDirectory())
        return isTop || typeNameOf(entry.name) === undefined || whyNotAType(inner) ? [] : inner;
      return /^(?:\.|node_modules$)/.test(entry.name) ? [] : typeFilesBelow(inner, false);
    });
}
