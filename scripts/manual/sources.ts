import { existsSync, globSync, readFileSync } from "node:fs";
import { join } from "node:path";

import type { Sources } from "./manual.ts";
import { parseDocument } from "./markdown.ts";

/** Reads the manual of a checkout. The pages are sorted, so that every build is the same. */
export function readSources(checkout: string): Sources {
  const files = globSync(["README.md", "docs/**/*.md"], { cwd: checkout }).toSorted();
  const parse = (file: string) => parseDocument(file, readFileSync(join(checkout, file), "utf8"));
  return {
    documents: new Map(files.map((file) => [file, parse(file)])),
    exists: (path) => existsSync(join(checkout, path)),
  };
}
