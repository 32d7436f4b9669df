/** Runs with every test file. Files share a process, so none may leave global state changed. */
import { enableCompileCache } from "node:module";
import { join } from "node:path";

import { afterAll, vi } from "vitest";

import { endFaults } from "../doubles/faulty-level.ts";

// Halves the time that each new worker takes to load src/. Vitest saves the cache when a worker
// ends, and disables it for coverage.
enableCompileCache(join(import.meta.dirname, "../../node_modules/.cache/compiled-tests"));

afterAll(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  endFaults();
});
