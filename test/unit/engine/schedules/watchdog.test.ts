/** Goal: the watchdog gives up only on a schedule that this node cannot read. */
import { expect, test } from "vitest";

import { BlanketError } from "../../../../src/core/errors.ts";
import { createWatchdog } from "../../../../src/engine/schedules/watchdog.ts";
import { createManualClock } from "../../../doubles/manual-clock.ts";
import { createSilentLog } from "../../../doubles/silent-log.ts";

test.each([
  ["an unknown zone", new BlanketError("FIELD_INVALID", "no such zone"), 1, 0],
  ["any other error", new TypeError("a bug"), 3, 3],
])("three rounds with %s", async (_what, error, checks, warnings) => {
  const clock = createManualClock();
  const log = createSilentLog();
  let checked = 0;
  const watchdog = createWatchdog({
    ports: { clock, log, hash: () => "0".repeat(64) },
    session: { phase: "ready", isRecovered: true },
    named: {
      onChange() {},
      all: () => [{ name: "job" }],
      get() {
        checked += 1;
        throw error;
      },
    },
    replica: { onPublished() {} },
    options: {},
    members: { others: () => [], sleeps: () => false },
    scheduleClock: { runningSince: () => 0 },
  });
  watchdog.start();
  await clock.run(15_000);
  expect(checked).toBe(checks);
  expect(log.entries.filter(({ level }) => level === "warn")).toHaveLength(warnings);
});
