import { join } from "node:path";

import { execa } from "execa";
import { beforeAll, expect } from "vitest";

import { needs } from "../../support/needs.ts";
import { tempDirectory } from "../../support/temp-directory.ts";
import { testTool } from "../../support/test-tools.ts";
import type { Build } from "./builds.ts";

let python: string;

/** Call it at the top of a file whose tests reach `runPython`. */
export function usePython(): void {
  needs("python3");
  // That environment has only the package's dependencies. The first run installs it.
  beforeAll(async () => {
    python = join(await testTool("pytest"), "bin/python");
  }, 600_000);
}

/** Runs a program of this folder with a build's package, and returns the JSON that it prints. */
export async function runPython(
  program: string,
  { directory }: Build,
  url = "not a URL",
  ...args: readonly string[]
) {
  const PYTHONPATH = join(directory, "clients/python/src");
  const { stdout } = await execa(python, [join(import.meta.dirname, program), ...args], {
    cwd: await tempDirectory(),
    env: { PYTHONPATH, PYTHONDONTWRITEBYTECODE: "1", BLANKET_URL: url },
  });
  const { source, found } = JSON.parse(stdout);
  expect(source).toBe(join(PYTHONPATH, "blanket_client/__init__.py"));
  return found;
}
