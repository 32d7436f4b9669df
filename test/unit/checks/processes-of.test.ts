/**
 * Goal: ending a machine of the tests cannot end the processes of the real one.
 * Method: asks for the processes of a "holder" that is outside, as one with a reused pid would be.
 */
import { expect, test } from "vitest";

import { processesOf } from "../../support/hosts/processes-of.ts";

test("a process of the real machine holds no machine", () => {
  expect(processesOf(process.ppid)).toEqual([]);
  expect(processesOf(process.pid)).toEqual([]);
});
