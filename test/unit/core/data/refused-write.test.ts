import { expect, test } from "vitest";

import { withRefusedWrite } from "../../../../src/core/data/refused-write.ts";

const where = {
  directory: "/node/results/1",
  places: [{ reference: "cats@1", path: "in/cats", target: "/node/datasets/cats/abc" }],
};

function noted(log: string, exitCode = 1) {
  return withRefusedWrite({ kind: "error", at: 0, exitCode }, Buffer.from(log), where);
}

test.each([
  "PermissionError: [Errno 13] Permission denied: 'in/cats/index'\n",
  "OSError: [Errno 30] Read-only file system: '/node/datasets/cats/abc/index'\nchild failed\n",
  "Error: EACCES: permission denied, open '/node/results/1/in/cats/index'",
  "mkdir: cannot create directory ‘./in/cats/cache’: Permission denied",
])("%s is explained", (log) => {
  const reason = expect.stringContaining("cats@1");
  expect(noted(log)).toMatchObject({ exitCode: 1, cause: "exit-code", reason });
});

test.each([
  ["reading in/cats/a.jpg\n/etc/shadow: Permission denied", 1],
  ["/home/in/cats/index: Permission denied", 1],
  ["in/cats2/index: Permission denied", 1],
  ["in/cats/b.jpg: No such file or directory", 1],
  ["bash: in/cats/run.sh: Permission denied", 126],
])("%s is not", (log, exitCode) => {
  expect(noted(log, exitCode).reason).toBeUndefined();
});
