/**
 * Goal: no tool of `npm run check` passes because it is misconfigured and sees nothing. Method: run
 * each npm script in a small tree that has the real configuration and one planted fault.
 */
import { expect, onTestFinished, test } from "vitest";

import { growFaultTree, smallPackage } from "../../support/fault-tree.ts";

const faults = [
  {
    script: "types",
    files: { "src/node/fault.ts": 'export const fault: number = "one";\n' },
    report: /fault\.ts.*TS2322/,
  },
  {
    script: "format",
    files: { "src/node/fault.ts": "export  const fault = 1;\n" },
    report: /fault\.ts/,
  },
  {
    // `npm run types` skips test/, so this fault also shows that lint has type information there.
    script: "lint",
    files: {
      "test/unit/fault.test.ts": 'import { rm } from "node:fs/promises";\n\nrm("fault");\n',
    },
    report: /no-floating-promises/,
  },
  {
    script: "lint",
    files: { "src/core/fault.ts": "export const fault = [Date.now(), Date()];\n" },
    report: /^(?=.*no-restricted-properties)(?=.*new-for-builtins)/s,
  },
  {
    // A type-only import, which the parser must not drop.
    script: "layers",
    files: {
      "src/core/fault.ts": 'export type { Fault } from "../keeper/fault.ts";\n',
      "src/keeper/fault.ts": "export type Fault = 1;\n",
    },
    report: /core\/fault\.ts\s+→\s+src\/keeper\/fault\.ts/,
  },
  {
    script: "knip",
    files: { "package.json": smallPackage({ fastify: "5.12.8" }) },
    report: /Unused dependencies.*fastify/s,
  },
];

test.each(faults)(
  "npm run $script reports a planted fault",
  async ({ script, files, report }) => {
    const tree = growFaultTree();
    onTestFinished(() => tree.remove());
    tree.plant(files);
    const { code, stdout, stderr } = await tree.run("npm", "run", "-s", script);
    expect(stdout + stderr).toMatch(report);
    expect(code).not.toBe(0);
  },
  60_000,
);

test("npm run layers enforces the order of the modules in core/", async () => {
  const tree = growFaultTree();
  onTestFinished(() => tree.remove());
  tree.plant({
    "src/core/spec/early.ts": "export type Early = 1;\n",
    "src/core/task/late.ts": "export type Late = 1;\n",
    "src/core/unlisted/any.ts": "export type Any = 1;\n",
    "src/core/task/allowed.ts": importing("Early", "../spec/early.ts"),
    "src/core/spec/fault.ts": importing("Late", "../task/late.ts"),
    "src/core/fault.ts": importing("Early", "./spec/early.ts"),
    "src/keeper/fault.ts": importing("Any", "../core/unlisted/any.ts"),
  });
  const { code, stdout } = await tree.run("npm", "run", "-s", "layers");
  const rules = Array.from(stdout.matchAll(/error (\S+): /g), ([, rule = ""]) => rule);
  expect(rules.toSorted()).toEqual([
    "core-module-without-a-row",
    "core-spec-imports-only-earlier-modules",
    "core-top-imports-only-earlier-modules",
  ]);
  expect(code).not.toBe(0);
}, 60_000);

function importing(type: string, path: string): string {
  return `import type { ${type} } from "${path}";\n\nexport type List = ${type}[];\n`;
}
