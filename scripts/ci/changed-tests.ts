/** Which tests `npm run test:changed` runs for which files. */

const commands = (...names: readonly string[]) => names.map((name) => `e2e/cli/${name}.`);

/**
 * Beginnings of paths, and those of their tests in `test/`. The first row that matches counts. Code
 * that everything depends on, such as `src/core/`, has no row.
 */
const table: readonly (readonly [changed: readonly string[], tests: readonly string[]])[] = [
  [
    ["src/cli/present/"],
    ["unit/cli/", ...commands("views", "tasks", "nodes", "ls-gpus", "progress", "untrusted-input")],
  ],
  [["src/cli/top/"], ["unit/cli/", ...commands("top")]],
  [["src/cli/complete/"], ["unit/cli/", ...commands("completion")]],
  [["src/cli/mcp/"], ["unit/cli/", "e2e/agents/"]],
  [["src/cli/enter/"], ["unit/cli/", "e2e/streams/"]],
  [
    ["src/cli/schedule/", "src/cli/crontab/"],
    ["unit/cli/", "e2e/schedule-commands.", "e2e/cli/schedule-"],
  ],
  [
    ["src/cli/install/", "src/cli/service/"],
    ["unit/cli/", ...commands("service"), "faults/install.", "faults/machines"],
  ],
  [
    ["src/cli/results/", "src/client/files/", "src/client/uploads/"],
    [
      "unit/cli/",
      "unit/client/",
      ...commands("get", "trees", "odd-files", "file-times", "edit-and-run"),
      "python/test_same_as_cli.py",
    ],
  ],
  [["src/cli/"], ["unit/cli/", "e2e/cli/"]],
  [["src/client/"], ["unit/client/", "unit/cli/", "e2e/client.", "e2e/cli/"]],
  [["src/web/"], ["unit/web/", "e2e/web/"]],
  [["src/engine/"], ["unit/engine/", "property/engine-chaos.", "sim/", "proof/simulation-smoke."]],
  [["src/keeper/"], ["unit/keeper/", "contract/runner.", "contract/driver.", "e2e/keeper/"]],
  [["src/adapters/http-fastify/"], ["unit/adapters/http-fastify/", "contract/http/", "e2e/http/"]],
  [["clients/python/", "test/python/"], ["python/"]],
  [
    ["docs/", "README.md"],
    [
      "unit/cli/docs.",
      "e2e/printed-commands.",
      "e2e/readme-examples.",
      "e2e/tutorial.",
      "e2e/home.",
    ],
  ],
];

/** The conventions that hold for every file. */
const always = ["unit/checks/tidy.", "unit/checks/manual.", "unit/checks/planted."];

export const mappedPaths = table.flatMap(([changed]) => changed);

export interface Selection {
  /** Beginnings of the paths of test files. */
  readonly tests: readonly string[];
  /** The changed files that have no row. Any of them selects all of `npm test`. */
  readonly unmapped: readonly string[];
}

export function selectTests(changed: readonly string[]): Selection {
  const tests = [...always, ...changed.flatMap((path) => testsOf(path) ?? [])];
  return {
    tests: [...new Set(tests)].map((path) => `test/${path}`),
    unmapped: changed.filter((path) => testsOf(path) === undefined),
  };
}

function testsOf(path: string): readonly string[] | undefined {
  const ownTest = /^test\/(.+\.test\.ts)$/.exec(path)?.[1];
  if (ownTest !== undefined) return [ownTest];
  return table.find(([starts]) => starts.some((start) => path.startsWith(start)))?.[1];
}
