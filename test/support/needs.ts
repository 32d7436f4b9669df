/**
 * Skips tests that cannot run on this machine, with a reason that the summary prints. Call these
 * functions at the top of a file, of a `describe` or of a test that is not concurrent.
 *
 * Tests may assume Node.js, npm, a POSIX shell, the POSIX utilities and coreutils.
 */
import { globSync } from "node:fs";

import { beforeAll, TestRunner } from "vitest";

import { canMount } from "./can-mount.ts";
import { findProgram } from "./find-program.ts";
import { canUnshare } from "./hosts/can-unshare.ts";

declare module "vitest" {
  interface TaskMeta {
    /** Why a file or a `describe` is skipped. */
    skipReason?: string;
  }
}

/** Skips if one of the programs is missing. CI must have them all, so there it fails instead. */
export function needs(...programs: readonly string[]): void {
  const missing = programs.filter((program) => findProgram(program) === undefined);
  if (missing.length > 0) lacks(missing.join(", "), " on the PATH");
}

/** Like `needs`, for a package that has no program. */
export function needsFile(pattern: string): void {
  if (globSync(pattern).length === 0) lacks(pattern, "");
}

function lacks(what: string, where: string): void {
  const reason = `needs ${what}`;
  if (!process.env["CI"]) return skipUnless(false, reason);
  const fail = () => {
    throw new Error(`this test ${reason}${where}, and CI must not skip it`);
  };
  if (TestRunner.getCurrentTest() === undefined) beforeAll(fail);
  else fail();
}

/** For conditions that no installation can meet, such as being root. It skips in CI too. */
export function skipUnless(isMet: boolean, reason: string): void {
  if (isMet) return;
  TestRunner.getCurrentTest()?.context.skip(reason);
  // Unlike a skip in `beforeEach`, this also prevents `beforeAll`. A file's suite has no name.
  const { name, suite, file } = TestRunner.getCurrentSuite();
  const skipped = name === "" || suite === undefined ? file : suite;
  skipped.mode = "skip";
  skipped.meta.skipReason = reason;
}

export function needsRoot(): void {
  skipUnless(process.geteuid?.() === 0, "needs root");
}

export function needsMounts(): void {
  skipUnless(canMount(), "needs root, to mount a disk");
}

export function needsNamespaces(): void {
  skipUnless(canUnshare(), "needs root, to create network namespaces");
}
