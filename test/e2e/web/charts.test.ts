import { expect, onTestFinished } from "vitest";

import { expectAccessible, test } from "../../support/browser.ts";
import { startTestNode } from "../../support/node.ts";
import { writeNvidiaSmi } from "../../support/nvidia-smi.ts";
import { tempDirectory } from "../../support/temp-directory.ts";
import { installWebOn } from "../../support/web-cluster.ts";

test(
  "a task's cards and charts show during its run and after it",
  { tags: ["smoke"] },
  async ({ open }) => {
    const bin = await tempDirectory();
    const outside = {
      model: "Test B",
      processes: [{ pid: process.pid, mib: 9_000, name: "render" }],
    };
    writeNvidiaSmi(bin, { cards: [{ model: "Test A" }, outside] });
    const node = await startTestNode({ environment: { PATH: `${bin}:${process.env["PATH"]}` } });
    onTestFinished(node.dispose);
    installWebOn(node);
    // The first attempt is too short for a history.
    const environment = { DEFAULT_COMMAND: '[ "$BLANKET_ATTEMPT" = 2 ] && sleep 600' };
    const { id } = await node.submit({
      type: "bash_task",
      name: "train",
      environment,
      retries: 1,
      resources: { gpus: 1 },
    });
    const page = await open(`${node.url}/ui/nodes`);
    await expect
      .poll(async () => (await node.task(id)).attempts, { timeout: 20_000 })
      .toHaveLength(2);
    const processes = [{ pid: (await node.task(id)).attempts[1]!.pid, mib: 4_000 }];
    writeNvidiaSmi(bin, { cards: [{ model: "Test A", load: 87, processes }, outside] });

    const table = page.getByRole("table", { name: "GPUs" });
    await table.getByRole("row", { name: /Test B Busy.*render/ }).waitFor();
    await table.getByRole("link", { name: "train" }).click();
    await page.locator(".task-gpu", { hasText: /Test A.*87%.*4\.2 GB of 25 GB/ }).waitFor();
    const load = page.getByRole("img", { name: "GPU load. At most 87%." });
    await load.waitFor();
    await expectAccessible(page);

    await node.request("PUT", `/task/${id}/cancel`);
    await node.reaches(id, "STOPPED");
    await page.setViewportSize({ width: 390, height: 800 });
    await page.reload();
    await load.hover();
    await page.locator(".overview-tooltip", { hasText: "attempt 2" }).waitFor();
    expect(await page.locator(".task-charts h2").allInnerTexts()).toEqual([
      "CPU",
      "Memory",
      "GPU load",
      "GPU memory",
    ]);
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(390);
    await page.getByLabel("Attempt", { exact: true }).selectOption("1");
    await load.waitFor({ state: "detached" });
    await page.getByText("there is no history").waitFor();
    await page.close();
  },
);
