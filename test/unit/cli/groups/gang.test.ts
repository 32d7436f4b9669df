import { expect, onTestFinished, test, vi } from "vitest";

import { tryLines, withPrefix } from "../../../../src/cli/groups/gang.ts";
import { printGroupLogs } from "../../../../src/cli/groups/logs.ts";
import { resumeLine } from "../../../../src/cli/groups/retry-plan.ts";
import { shownTask } from "../../../support/shown.ts";

const group = { kind: "array", total: 2, gang: { tries: 2, hosts: [] } };
const gang = shownTask({ id: "g", state: "RUNNING", group });
const rank = (number: number, index: number, fields = {}) =>
  shownTask({
    id: `try${number}-${index}`,
    index,
    node: "otter",
    defaultEnv: { BLANKET_GANG_TRY: String(number) },
    ...fields,
  });
const bytes = (text: string, stream = "stdout") => ({
  kind: "bytes",
  stream,
  bytes: Buffer.from(text),
});

test("each try names the rank that failed, not those that were stopped for it", async () => {
  const members = [
    rank(1, 0, { state: "STOPPED" }),
    rank(1, 1, { state: "ERROR", exitCode: 5 }),
    ...[0, 1].map((index) => rank(2, index, { state: "SUCCESS" })),
  ];
  expect(await tryLines({ tasks: async () => members.toReversed() }, gang)).toEqual([
    expect.stringMatching(/^try 1: rank 1 on otter: ERROR.* 5 \(blanket logs try1-1\)$/),
    "try 2: succeeded (blanket logs g)",
  ]);
});

test("a follower shows rank 1 while rank 0 waits, and goes on with the next try", async () => {
  const lines: string[] = [];
  const spoken = Promise.withResolvers<void>();
  const spies = [
    vi.spyOn(process.stderr, "write").mockReturnValue(true),
    vi.spyOn(process.stdout, "write").mockImplementation((chunk, done) => {
      lines.push(String(chunk));
      spoken.resolve();
      done();
      return true;
    }),
  ];
  onTestFinished(() => spies.forEach((spy) => spy.mockRestore()));
  const client = {
    task: async () => ({ ...gang, state: lines.length < 4 ? "RUNNING" : "SUCCESS" }),
    tasks: async () => [0, 1].map((n) => rank(lines.length < 2 ? 1 : 2, n, { state: "RUNNING" })),
    async *readOutput(id: string) {
      if (id === "try1-0") await spoken.promise;
      yield bytes(`${id}\n`);
    },
  };
  await printGroupLogs(client, gang, { stream: "both", following: new AbortController().signal });
  expect(lines).toEqual(["[1] try1-1\n", "[0] try1-0\n", "[0] try2-0\n", "[1] try2-1\n"]);
});

test("a rank's lines stay whole, whatever its chunks are", async () => {
  async function* items() {
    yield* [bytes("a\nb"), bytes("oops", "stderr"), bytes("é\r"), bytes("\n1%\r2%\r3")];
  }
  const printed = await Array.fromAsync(withPrefix(items(), "[1] "), (item) => String(item.bytes));
  expect(printed.join("")).toBe("[1] a\n[1] bé\r\n[1] 1%\r[1] 2%\r[1] 3\n[1] oops\n");
});

test("a retry says that it resumes only if there is a checkpoint", async () => {
  const steps = [{ name: "", why: "unfinished" }];
  const line = (task, checkpoint: string | null = null) =>
    resumeLine({ tasks: async () => [rank(1, 0, { checkpoint })] }, { ...task, steps }, false);
  expect(await line(shownTask({ checkpoint: "90" }))).toMatch(/resumes .*"90".*--fresh/);
  expect(await line(gang, "7")).toMatch(/resumes .*--fresh/);
  expect([await line(shownTask({})), await line(gang)]).toEqual([undefined, undefined]);
});
