/** Runs with every test file. Files share a process, so none may leave global state changed. */
import { afterAll, vi } from "vitest";

import { endFaults } from "../doubles/faulty-level.ts";

afterAll(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  endFaults();
});
