/** Goal: the policies differ where they must, and progress renews a policy's allowance. */
import { expect, test, vi } from "vitest";

import { createRetry, policies, until } from "../../../src/client/retry.ts";
import { BlanketError, type ErrorCode } from "../../../src/core/errors.ts";

test.for<[ErrorCode, string, string]>([
  ["NODE_UNREACHABLE", "ECONNREFUSED", "submission request stream workers transfer ownNode"],
  ["NODE_UNREACHABLE", "TIMEOUT", "submission request stream workers transfer"],
  ["NODE_UNREACHABLE", "NOT_BLANKET", ""],
  ["STORE_UNAVAILABLE", "", "submission request stream workers ownNode newCluster"],
  ["NODE_AWAY", "", "workers transfer newCluster"],
  ["BODY_MALFORMED", "", "transfer"],
  ["TASK_UNKNOWN", "", ""],
])("%s %s is retried by: %s", ([code, reason, names]) => {
  const error = new BlanketError(code, "failed.", { reason });
  const retrying = Object.keys(policies).filter((name) => policies[name].isTransient(error, []));
  expect(retrying.join(" ")).toBe(names);
});

test("a transfer gives up at the sixth break without progress", async () => {
  let outages = 0;
  const onOutage = () => (outages += 1);
  const retry = createRetry({ ...policies.transfer, pausesMs: [1] }, { onOutage });
  const error = new Error("aborted");
  for (const bytes of [0, 0, 0, 7, 7, 7, 7, 7]) await retry(error, bytes);
  await expect(retry(error, 7)).rejects.toBe(error);
  expect(outages).toBe(2);
});

test("a policy ends with its pauses, or else with its patience", async () => {
  const error = new Error("down");
  const counted = createRetry({ isTransient: () => true, pausesMs: [1, 1] });
  await counted(error);
  await counted(error);
  await expect(counted(error)).rejects.toBe(error);
  const timed = createRetry({ isTransient: () => true, pausesMs: [1], patienceMs: 20 });
  await expect(until(() => timed(error), { pauseMs: () => 0 })).rejects.toBe(error);
});

test("until returns the first result, undefined on timeout, and rejects if aborted", async () => {
  const results = [false, undefined, 0];
  expect(await until(() => results.shift())).toBe(0);
  expect(await until(() => false, { timeoutMs: 5 })).toBeUndefined();
  const signal = AbortSignal.abort();
  await expect(until(() => false, { signal })).rejects.toMatchObject({ name: "AbortError" });
});

test("until checks once at its deadline, although its timers fire early", async () => {
  const realNow = process.hrtime.bigint;
  vi.spyOn(process.hrtime, "bigint").mockImplementation(() => realNow() / 2n);
  const check = vi.fn(() => false);
  await until(check, { timeoutMs: 20, pauseMs: () => 1_000 });
  vi.restoreAllMocks();
  // A stall before the first check makes that one the last.
  expect(check.mock.calls.length).toBeOneOf([1, 2]);
});
