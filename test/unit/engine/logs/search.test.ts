import { expect, test } from "vitest";

import { startCopyCluster } from "../../../support/copy-cluster.ts";

test("any node searches any attempt, and says what a lost node took with it", async () => {
  const cluster = await startCopyCluster();
  const search = (id: string, text: string, attempt?: number) =>
    cluster.ask("rabbit", async (control) => {
      const request = { text, streams: ["stdout", "stderr"], attempt } as const;
      const findings = await control.searchLog(id, request, new AbortController().signal);
      return (await Array.fromAsync(findings)).flat();
    });
  const retried = await cluster.run("otter", [1, 0], { retries: 1 });
  expect(await search(retried, "attempt")).toMatchObject([{ stream: "stderr", text: "attempt 2" }]);
  expect(await search(retried, "attempt", 1)).toMatchObject([{ text: "attempt 1" }]);

  const found = await cluster.ask("rabbit", async (control) => {
    const request = { text: "ATTEMPT", streams: ["stdout", "stderr"], attempt: 1 } as const;
    const batches = await control.findInLog(retried, request, new AbortController().signal);
    return (await Array.fromAsync(batches)).flat();
  });
  expect(found).toMatchObject([{ attempt: 1, total: 1, places: [{ stream: "stderr", from: 0 }] }]);

  const failed = await cluster.run("otter", [1]);
  await cluster.copies("rabbit", failed, 1, "tail");
  cluster.machines.otter.killDaemon();
  await cluster.sees("rabbit", "otter", "dead");
  await expect(search(retried, "attempt")).rejects.toMatchObject({ code: "NODE_AWAY" });
  expect(await search(failed, "999")).toMatchObject([
    { kind: "cut", stream: "stdout", isTailOnly: true },
    { text: "line 2999" },
  ]);
});
