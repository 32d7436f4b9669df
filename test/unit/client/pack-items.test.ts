import { Readable } from "node:stream";

import { expect, test } from "vitest";

import type { OutputSource } from "../../../src/client/follow/members.ts";
import { bytesOf, itemsOf } from "../../../src/client/follow/pack-items.ts";
import type { TaskView } from "../../../src/core/task/task-view.ts";

test("a running item does not get the output of one that starts while the log is read", async () => {
  let report = "[1,2]\n0\n";
  const source = {
    resultFile: async () => Readable.from([report]),
    async *readOutput() {
      report += '["s",1,3,0]\n1\n';
      yield { kind: "bytes", stream: "stdout", bytes: Buffer.from("onetwo") };
    },
  } as unknown as OutputSource;
  const task = {
    state: "RUNNING",
    attempts: [],
    pack: { size: 2, items: "2." },
  } as unknown as TaskView;
  const [first] = await itemsOf(source, { task, path: ["1"] });
  const pieces = (await first?.output?.()) ?? [];
  expect(Buffer.concat(pieces.map(bytesOf)).toString()).toBe("one");
});
