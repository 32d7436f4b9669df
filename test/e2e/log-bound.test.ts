/**
 * Goal: a task that never stops talking does not fill the disk, and its log says what is missing.
 * Method: a real node with the smallest bound, and a task that writes several times as much.
 *
 * @module-tag smoke
 */
import { statSync } from "node:fs";

import { expect, test } from "vitest";

import { createCli } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { startTestNode } from "../support/node.ts";
import { bashTask } from "../support/tasks.ts";

const bytesMax = 4 * 1024 * 1024;
const chatter = `
echo first
head -c 30000000 /dev/zero | tr '\\0' x | fold -w 1000
echo; echo last; sleep 600
`;
/** All that it writes, with the line breaks. */
const chatterBytes = "first\nlast\n".length + 30_000_000 + 30_000;

test("the middle of a long log is freed while its task runs", async () => {
  needs("fallocate");
  const node = await startTestNode({ environment: { BLANKET_LOG_BYTES_MAX: `${bytesMax}` } });
  try {
    const { id } = await node.submit(bashTask(chatter));
    await node.reaches(id, "RUNNING");
    const path = `${node.dataDirectory}/results/.${id}.blanket.stdout.log`;
    await eventually("the log takes no more than it may", () => {
      const { size, blocks } = statSync(path);
      return size >= chatterBytes && blocks * 512 <= bytesMax;
    });
    const cli = createCli(node.url);
    await cli.output("cancel", id);
    const log = await cli.output("logs", id);
    expect(log.length).toBeLessThan(bytesMax);
    expect(log).toMatch(/^first\nx+\n/);
    expect(log).toMatch(/\n\[cut: \d+ bytes, because the log exceeded its size limit\]\n/);
    expect(log).toMatch(/x\nlast\n$/);
    expect(log).not.toContain("\0");
    const followed = await cli.blanket("logs", "-f", id);
    expect(followed.out.length).toBeLessThan(bytesMax);
    expect(followed.out).toMatch(/^first\n[x\n]+\nlast\n$/);
    expect(followed.err).toMatch(/^\nblanket: \d+ bytes of stdout are missing here/);
  } finally {
    await node.dispose();
  }
});
