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
