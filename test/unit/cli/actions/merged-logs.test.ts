/**
 * Goal: both logs are printed whole and in their order, and no line is torn.
 * Method: mergedLogs over bytes that come one by one, or at once.
 */
import { Readable } from "node:stream";

import { expect, it } from "vitest";

import { mergedLogs } from "../../../../src/cli/actions/merged-logs.ts";
import { parseLogOrder } from "../../../../src/core/log/order.ts";

const logs = { stdout: "a\ncc\ne", stderr: "b\nd\n" };

it.each([
  ["", "a\ncc\neb\nd\n"],
  ["3-2\n5-4\n", "a\nb\ncc\nd\ne"],
  ["0-99\n", "b\nd\na\ncc\ne"],
])("the notes %j give %j", async (notes, expected) => {
  for (const chunk of [/./gs, /.+/gs]) {
    const parts = mergedLogs(parseLogOrder(notes), async (stream) =>
      Readable.from([...logs[stream].matchAll(chunk)].map(([text]) => Buffer.from(text))),
    );
    let text = "";
    for await (const { bytes } of parts) text += Buffer.from(bytes).toString();
    expect(text).toBe(expected);
  }
});
