/**
 * Goal: a task saves files, its node dies, and it is cleaned up and resumes on another node.
 * Method: three real nodes, and the `blanket` command in the task.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { createCli, launcher } from "../support/cli.ts";
import { startTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { startTestNode } from "../support/node.ts";
import { tempDirectory } from "../support/temp-directory.ts";

const type = `
command = '''
if [ -n "$BLANKET_CHECKPOINT" ]; then echo "$BLANKET_CHECKPOINT $(cat state/model)"; exit; fi
mkdir state && cd state && echo weights > model
"${launcher}" checkpoint "epoch 1" --file model || exit
echo unsaved > model
exit 3
'''
[retry]
attempts = 2
delay = 0
[cleanup]
command = '''
until [ -e "$GATE" ]; do sleep 0.05; done
echo "$BLANKET_OUTCOME $BLANKET_EXIT_CODE $(cat state/model "$BLANKET_FAILED_DIRECTORY/state/model")"
'''
`;

test(
  "files that were saved on a node that is killed are restored on another",
  { tags: ["smoke"] },
  async () => {
    const types = await tempDirectory();
    writeFileSync(join(types, "train.toml"), type);
    const args = ["--types", types];
    const nodes = await startTestCluster([
      { name: "rabbit", args },
      { name: "otter", args },
      { name: "badger", args },
    ]);
    onTestFinished(async () => {
      await Promise.all(nodes.map((node) => node.dispose()));
    });
    const [rabbit, otter] = nodes;
    const cli = createCli(otter.url);

    const gate = join(types, "gate");
    const { id } = await rabbit.submit({ type: "train", environment: { GATE: gate } });
    await otter.reaches(id, "BLOCKED");
    // The second attempt must not start before the first node is killed.
    await cli.output("pause", id);
    writeFileSync(gate, "");
    const cleanup = await eventually("the cleanup has ended", async () => {
      const [first] = (await otter.task(id)).cleanups;
      return first?.state === "SUCCESS" && first;
    });
    expect(await cli.output("logs", cleanup.id)).toBe("ERROR 3 weights\nunsaved\n");
    await rabbit.kill("SIGKILL");
    await cli.output("resume", id);

    const task = await otter.reaches(id, "SUCCESS");
    expect(task.attempts.map(({ node }) => node === "rabbit")).toEqual([true, false]);
    expect(await cli.output("logs", id)).toBe("epoch 1 weights\n");
  },
);

test("retry resumes and says so, unless it is fresh", { tags: ["smoke"] }, async () => {
  const node = await startTestNode();
  onTestFinished(() => node.dispose());
  const cli = createCli(node.url);
  const save = `echo weights >model; "${launcher}" checkpoint 90 --file model`;
  const DEFAULT_COMMAND = `echo "from: $BLANKET_CHECKPOINT" $(cat model 2>&-); ${save}; exit 1`;
  const { id } = await node.submit({ type: "bash_task", environment: { DEFAULT_COMMAND } });
  await node.reaches(id, "ERROR");
  expect(await cli.blanket("retry", "last", "--follow")).toMatchObject({
    out: "from: 90 weights\n",
    err: expect.stringContaining('resumes from the checkpoint "90"'),
  });
  expect(await cli.blanket("retry", "last", "--follow", "--fresh")).toMatchObject({
    out: "from: \n",
    err: expect.not.stringContaining("resumes"),
  });

  const filter = { ids: id, retried: true };
  for (const [method, path, body] of [
    ["PUT", `/task/${id}/retry?fresh=true`, undefined],
    ["POST", "/task/bulk", { action: "retry", filter, fresh: true }],
  ] as const) {
    const headers = { "content-type": "application/json" };
    const init = body && { headers, body: JSON.stringify(body) };
    expect((await fetch(node.url + path, { method, ...init })).ok).toBe(true);
    expect(await cli.output("logs", "-f", "last")).toBe("from: \n");
  }
});
