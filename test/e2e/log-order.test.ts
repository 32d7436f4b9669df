/**
 * Goal: stdout and stderr appear in the order in which they were written.
 * Method: one real node runs commands that switch streams without a pause, read through the CLI.
 */
import { afterAll, beforeAll, expect, test } from "vitest";

import { startTestNode, type TestNode } from "../support/node.ts";
import { shell } from "../support/shell.ts";
import { bashTask } from "../support/tasks.ts";

let node: TestNode;

beforeAll(async () => {
  node = await startTestNode({ environment: { BLANKET_SLOTS: "4" } });
});
afterAll(() => node.dispose());

const run = async (line: string) => (await shell(`${line} 2>&1`, { BLANKET_URL: node.url })).out;

/** Each burst overfills its pipe, so the reader of the pipes cannot be two switches behind. */
const commands = [
  "seq 20000 >&2; echo last",
  "seq 20000; echo last >&2",
  "echo warning >&2; echo done",
  "echo printed; echo Traceback >&2",
  "for n in 1 2 3; do seq -f out$n-%.0f 20000; seq -f err$n-%.0f 20000 >&2; done; echo last",
];

/** The lines at which the output changes its kind, because a failure would print megabytes. */
function outline(output: string): readonly string[] {
  const kinds = output.split("\n").map((line) => line.replace(/\d+$/, ""));
  return kinds.filter((kind, index) => kind !== kinds[index - 1]);
}

test.each([
  ["plain", {}],
  ["masked", { API_TOKEN: "hunter2-Hunter2-hunter2" }],
])("%s output keeps its order", async (_kind, environment) => {
  for (const command of commands) {
    const { id } = await node.submit(bashTask(command, { environment }));
    const expected = await run(`{ ${command}; }`);
    expect(outline(await run(`blanket logs -f ${id}`))).toEqual(outline(expected));
    expect(outline(await run(`blanket logs ${id}`))).toEqual(outline(expected));
    expect(await run(`blanket logs --tail 1 ${id}`)).toBe(`${expected.split("\n").at(-2)}\n`);
  }
});

test("each item of a pack keeps its order", async () => {
  const command = "if [ $(({} % 2)) = 1 ]; then echo a >&2; echo b; else echo a; echo b >&2; fi";
  await run(`blanket run --array 1-40 --pack 40 --name items --wait -- '${command}'`);
  const lines = (await run("blanket logs items")).match(/^[ab]$/gm);
  expect(lines?.join("")).toBe("ab".repeat(40));
});
