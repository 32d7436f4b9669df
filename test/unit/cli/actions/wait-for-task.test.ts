/**
 * Goal: who waits for a task waits through a restart of its node, and not for a node that nobody
 * has seen.
 * Method: a client that answers as it is told.
 */
import { describe, expect, it, onTestFinished, vi } from "vitest";

import { waitForTask } from "../../../../src/cli/actions/wait-for-task.ts";
import type { Client } from "../../../../src/client/client.ts";
import { BlanketError, type ErrorCode } from "../../../../src/core/errors.ts";
import { shownTask } from "../../../support/shown.ts";

const running = shownTask({ id: "aaaaaaaa-0000-8000-8000-000000000001", state: "RUNNING" });
const ended = { ...running, state: "SUCCESS" } as const;

/** Gives one answer after the other, and the last one for ever. */
function clientWith(...answers: readonly (typeof running | typeof ended | ErrorCode)[]): Client {
  const left = [...answers];
  const task = async () => {
    const answer = (left.length > 1 ? left.shift() : left[0]) ?? "INTERNAL";
    if (typeof answer === "string") throw new BlanketError(answer, "It is not there.");
    return answer;
  };
  return { task } as unknown as Client;
}

const never = () => false;

describe("waiting for a task", () => {
  it("goes on while its node restarts, or its store is away", async () => {
    const passing = ["NODE_STOPPING", "NODE_UNREACHABLE", "STORE_UNAVAILABLE"] as const;
    const client = clientWith(running, ...passing, ended);
    expect(await waitForTask(client, running.id, never)).toEqual(ended);
  });

  it("warns once inside a task if submitters hold the slots", async () => {
    const write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
    onTestFinished(() => {
      write.mockRestore();
      vi.unstubAllEnvs();
    });
    const held = shownTask({ cause: "held-by-submitters", reason: "none can go on" });
    for (const id of ["", running.id]) {
      vi.stubEnv("BLANKET_TASK_ID", id);
      await waitForTask(clientWith(held, held, ended), held.id, undefined);
      expect(write).toHaveBeenCalledTimes(id === "" ? 0 : 1);
    }
  });

  it("ends with what does not pass", async () => {
    const client = clientWith(running, "TASK_UNKNOWN");
    await expect(waitForTask(client, running.id, never)).rejects.toMatchObject({
      code: "TASK_UNKNOWN",
    });
  });

  it("asks more seldom where it is one of many", async () => {
    let looks = 0;
    const task = async () => {
      looks += 1;
      return running;
    };
    const waiting = waitForTask({ task } as unknown as Client, running.id, never, {
      timeoutMs: 100,
      pauseMsMin: 1_000,
    });
    await expect(waiting).rejects.toMatchObject({ code: "WAIT_TIMEOUT" });
    // The last poll is at the deadline, which a stall can make the first. The default makes five.
    expect(looks).toBeOneOf([1, 2]);
  });

  it("begins with a node that is there", async () => {
    const client = clientWith("NODE_UNREACHABLE", ended);
    await expect(waitForTask(client, running.id, never)).rejects.toMatchObject({
      code: "NODE_UNREACHABLE",
    });
    const seen = clientWith("NODE_UNREACHABLE", ended);
    expect(await waitForTask(seen, running.id, never, { seenAt: Date.now() })).toEqual(ended);
  });
});
