import { expect, test } from "vitest";

import { createOpenCommands } from "../../../../src/engine/streams/open-commands.ts";

const id = "0123abcd-0000-8000-8000-000000000000";
const reason = expect.stringContaining("ended with the task 0123abcd");

/** Ends a command in a container. `meanwhile` is called if the node waits for the task. */
async function lastFrame(exitCode, { hasExited = false, meanwhile = ({ timeOut }) => timeOut() }) {
  let onFinish;
  const after = (_ms, timeOut) => {
    meanwhile({ timeOut, finishTask: () => onFinish(id, 1) });
    return () => {};
  };
  const commands = createOpenCommands({
    ports: { clock: { now: () => 0, after }, runner: { stop() {} } },
    runs: { onFinish: (listener) => (onFinish = listener) },
  });
  const target = {
    record: { id },
    driver: { isIsolated: true, hasExited: async () => hasExited },
    open: { command: "sleep 600" },
    signal: new AbortController().signal,
  };
  const stream = { endsWith: { id, attempt: 1 }, start: { id: "exec", attempt: 1 } };
  const link = commands.track(target, stream, { frames: [{ kind: "exit", exitCode }] }, "alice");
  return (await Array.fromAsync(link.frames)).at(-1);
}

test.each([137, 125, 255])("exit code %i is explained if the container has ended", async (code) => {
  const explained = { kind: "exit", exitCode: code, reason };
  expect(await lastFrame(code, { hasExited: true })).toEqual(explained);
  expect(await lastFrame(code, { meanwhile: ({ finishTask }) => finishTask() })).toEqual(explained);
});

test.each([1, 137, 255])("exit code %i is the command's own if the task goes on", async (code) => {
  expect(await lastFrame(code, {})).toEqual({ kind: "exit", exitCode: code });
});
