import { globSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { defineConfig, type TestTagDefinition } from "vitest/config";

import { simulationFlags } from "./sim/command/v8-flags.ts";
import { SlowFirst } from "./support/slow-first.ts";

/**
 * Setup for suites that run dist/. Test nodes take any free peer port, and use neither the user's
 * config nor the machine's Docker.
 */
const realProcesses = {
  globalSetup: ["test/support/fresh-build.ts"],
  env: {
    BLANKET_LISTEN: "127.0.0.1:0",
    BLANKET_CONFIG: "/dev/null",
    DOCKER_HOST: "unix:///dev/null",
  },
};

/** No test reads the developer's stored contexts. Workers and setup files inherit this. */
process.env["BLANKET_CONTEXTS_FILE"] = "/dev/null";
delete process.env["BLANKET_CONTEXT"];
/** Nor does one record its downloads in the developer's home. Old records are pruned. */
process.env["XDG_STATE_HOME"] = join(tmpdir(), `blanket-test-state-${process.getuid?.()}`);

const seed = process.env["BLANKET_SEED"] ?? "7";
const seeded = { setupFiles: ["test/support/fixed-seed.ts"] };

const smoke = { name: "smoke", description: "Too slow for `npm test`, but CI runs it." };
/** CI runs the smoke tests that only compute at a low priority, which makes each of them slow. */
const computing = { tags: [{ ...smoke, timeout: 1_200_000 }] };

interface Suite {
  readonly name: string;
  /** The folder under test/, if it differs from the name. */
  readonly folder?: string;
  readonly exclude?: string[];
  readonly timeoutMs: number;
  readonly globalSetup?: string[];
  readonly setupFiles?: string[];
  readonly execArgv?: string[];
  readonly env?: Record<string, string>;
  readonly tags?: TestTagDefinition[];
}

/**
 * Groups run one after another, so that tests which only compute cannot starve the timers of real
 * nodes. The worker counts suit two cores: a group that waits a lot gets more.
 */
const groups: readonly { readonly workers: number; readonly suites: readonly Suite[] }[] = [
  // `npm test` runs these two groups, except for the slow e2e files that are tagged "smoke".
  {
    workers: 2,
    suites: [
      { name: "unit", timeoutMs: 30_000, ...seeded, ...computing },
      { name: "property", timeoutMs: 60_000, ...seeded, ...computing },
      { name: "sim", timeoutMs: 120_000, execArgv: simulationFlags, ...computing },
    ],
  },
  {
    workers: 3,
    suites: [
      { name: "contract", timeoutMs: 30_000, ...realProcesses },
      {
        name: "e2e",
        exclude: ["test/e2e/web/**"],
        // The longest take 45 s while they share two cores with the rest of CI.
        timeoutMs: 120_000,
        setupFiles: ["test/support/needs-bash.ts"],
        ...realProcesses,
      },
    ],
  },
  // The browser tests, in `npm run test:smoke`. They take turns on one cluster.
  {
    workers: 1,
    suites: [
      {
        name: "web",
        folder: "e2e/web",
        timeoutMs: 90_000,
        env: realProcesses.env,
        globalSetup: [...realProcesses.globalSetup, "test/support/web-cluster.ts"],
      },
    ],
  },
  // `npm run test:compat`.
  {
    workers: 3,
    suites: [
      {
        name: "compat",
        timeoutMs: 180_000,
        env: realProcesses.env,
        globalSetup: [...realProcesses.globalSetup, "test/compat/support/build-release.ts"],
      },
    ],
  },
  // `npm run test:long` runs all of the rest, and `npm run test:smoke` the tests tagged "smoke".
  {
    workers: 3,
    suites: [
      {
        name: "heavy",
        timeoutMs: 600_000,
        globalSetup: realProcesses.globalSetup,
        env: { ...realProcesses.env, BLANKET_SEED: seed },
      },
      { name: "faults", timeoutMs: 600_000, ...realProcesses },
    ],
  },
  // Fault tests that take all of the CPU time, or that measure a delay which others would add to.
  { workers: 1, suites: [{ name: "alone", timeoutMs: 600_000, ...realProcesses }] },
  // An emulated machine needs a whole core to start a node within the product's own time limits.
  { workers: 1, suites: [{ name: "vm", timeoutMs: 600_000, ...realProcesses }] },
  {
    workers: 2,
    suites: [
      {
        name: "property-long",
        folder: "property",
        timeoutMs: 600_000,
        env: { BLANKET_RUNS: process.env["BLANKET_RUNS"] ?? "2000", BLANKET_SEED: seed },
        ...seeded,
        ...computing,
      },
      { name: "proof", timeoutMs: 1_200_000, ...realProcesses },
    ],
  },
  // `npm run test:long -- training`. Its first run installs PyTorch.
  { workers: 1, suites: [{ name: "training", timeoutMs: 600_000, ...realProcesses }] },
  // `npm run test:windows`. Its first run installs Wine.
  { workers: 1, suites: [{ name: "windows", timeoutMs: 600_000, ...realProcesses }] },
  // `npm run test:systems`, which puts the whole run into a box (test/support/systems/box.ts).
  { workers: 3, suites: [{ name: "systems", timeoutMs: 120_000, ...realProcesses }] },
];

const root = fileURLToPath(new URL("..", import.meta.url));
const tagsFilter = process.argv.find((_, index) => process.argv[index - 1] === "--tags-filter");

/** The files in which the filter selects no test. Vitest would load each, only to skip it. */
function filteredOut(pattern: string): string[] {
  if (tagsFilter !== "smoke" && tagsFilter !== "!smoke") return [];
  return globSync(pattern, { cwd: root }).filter((file) => {
    const text = readFileSync(join(root, file), "utf8");
    return tagsFilter === "smoke" ? !text.includes("smoke") : /^ \* @module-tag smoke$/m.test(text);
  });
}

const projects = groups.flatMap(({ workers, suites }, groupOrder) =>
  suites.map(({ name, folder = name, timeoutMs, exclude = [], ...setup }) => ({
    extends: true as const,
    test: {
      name,
      include: [`test/${folder}/**/*.test.ts`],
      exclude: [...exclude, ...filteredOut(`test/${folder}/**/*.test.ts`)],
      testTimeout: timeoutMs,
      hookTimeout: timeoutMs,
      maxWorkers: workers,
      sequence: { groupOrder },
      tags: [smoke],
      ...setup,
    },
  })),
);

export default defineConfig({
  test: {
    root,
    projects,
    reporters: ["./test/support/summary-reporter.ts"],
    // A worker loads the source once and then runs many files, so a test must undo any change to
    // global state. reset.ts is the safety net.
    isolate: false,
    setupFiles: ["test/support/reset.ts"],
    // Node runs the TypeScript itself. Vite's module runner turns each imported name into a getter
    // call, which slows the simulations down. `vi.mock` is not available.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    sequence: { sequencer: SlowFirst },
    maxConcurrency: 3,
    expect: { requireAssertions: true },
    coverage: { provider: "v8", include: ["src/**/*.ts"], reportsDirectory: "coverage" },
  },
});
