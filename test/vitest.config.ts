import { defineConfig } from "vitest/config";

/** For suites that run dist/. */
const freshBuild = ["test/support/fresh-build.ts"];
/**
 * Nodes of tests reach each other at any free port, so that many can run at a time, and read no
 * file of whoever runs them.
 */
const nodeEnvironment = { BLANKET_LISTEN: "127.0.0.1:0", BLANKET_CONFIG: "/dev/null" };

/**
 * One project a suite. `npm test` runs the first five; `npm run test:heavy` the next two, which
 * take minutes or want root; `npm run test:proof` the last two side by side, since one computes and
 * the other mostly waits. The order of groups keeps the processes of one suite from starving those
 * of another: two files at a time while tests are pure, and real nodes only after them.
 */
const suites = [
  { name: "unit", include: ["test/unit/**/*.test.ts"], order: 0, timeoutMs: 30_000 },
  { name: "property", include: ["test/property/**/*.test.ts"], order: 0, timeoutMs: 60_000 },
  { name: "contract", include: ["test/contract/**/*.test.ts"], order: 0, timeoutMs: 30_000 },
  { name: "sim", include: ["test/sim/**/*.test.ts"], order: 0, timeoutMs: 120_000 },
  {
    name: "e2e",
    include: ["test/e2e/**/*.test.ts"],
    order: 1,
    timeoutMs: 60_000,
    globalSetup: freshBuild,
    env: nodeEnvironment,
  },
  {
    name: "compat",
    include: ["test/compat/**/*.test.ts"],
    order: 2,
    timeoutMs: 180_000,
    globalSetup: [...freshBuild, "test/compat/support/build-release.ts"],
    env: nodeEnvironment,
  },
  {
    name: "heavy",
    include: ["test/heavy/**/*.test.ts", "test/property/**/*.test.ts"],
    order: 2,
    timeoutMs: 600_000,
    globalSetup: freshBuild,
    env: {
      ...nodeEnvironment,
      BLANKET_RUNS: process.env["BLANKET_RUNS"] ?? "2000",
      BLANKET_SEED: process.env["BLANKET_SEED"] ?? "7",
    },
  },
  {
    name: "faults",
    include: ["test/faults/**/*.test.ts"],
    order: 3,
    timeoutMs: 600_000,
    globalSetup: freshBuild,
    env: nodeEnvironment,
  },
  {
    name: "havoc",
    include: ["test/proof/havoc.test.ts"],
    order: 4,
    timeoutMs: 600_000,
    globalSetup: freshBuild,
    env: nodeEnvironment,
  },
  { name: "lives", include: ["test/proof/simulation.test.ts"], order: 4, timeoutMs: 1_200_000 },
];

export default defineConfig({
  test: {
    root: new URL("..", import.meta.url).pathname,
    maxWorkers: 2,
    maxConcurrency: 3,
    projects: suites.map(({ name, include, order, timeoutMs, env = {}, globalSetup = [] }) => ({
      extends: true,
      test: {
        name,
        include,
        env,
        globalSetup,
        testTimeout: timeoutMs,
        hookTimeout: timeoutMs,
        sequence: { groupOrder: order },
      },
    })),
    expect: { requireAssertions: true },
    coverage: { provider: "v8", include: ["src/**/*.ts"], reportsDirectory: "coverage" },
  },
});
