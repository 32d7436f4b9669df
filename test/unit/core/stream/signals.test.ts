import { constants } from "node:os";

import { expect, test } from "vitest";

import { readSignal } from "../../../../src/core/stream/signals.ts";

test("names and numbers are those of the system", () => {
  for (let number = 1; number <= 31; number += 1) {
    const { name } = readSignal(String(number));
    expect(constants.signals[name as NodeJS.Signals]).toBe(number);
    for (const text of [name, name.slice(3), name.toLowerCase()])
      expect(readSignal(text)).toEqual({ name, number });
  }
});

test.each(["", "0", "32", "-9", "1.5", "SIG", "SIG9", "SIGSIGHUP", " HUP", "9; id", "length"])(
  "refuses %j",
  (text) => {
    expect(() => readSignal(text)).toThrow(
      expect.objectContaining({ code: "FIELD_INVALID", details: { field: "signal" } }),
    );
  },
);
