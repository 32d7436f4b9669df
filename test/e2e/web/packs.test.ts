import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect } from "vitest";

import { expectAccessible, test } from "../../support/browser.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

test(
  "a running pack leads to the log and files of its failed item",
  { tags: ["smoke"] },
  async ({ open, node }) => {
    const gate = join(await tempDirectory(), "gate");
    const command = `i=$BLANKET_ITEM; echo "log of $i"; echo "leaf of $i" > $i.txt
    case $i in elm) until [ -e ${gate} ]; do sleep 0.05; done; exit 3;; ash) sleep 600;; esac`;
    const array = { items: ["oak", "elm", "ash", "fir"], pack: 4 };
    const environment = { DEFAULT_COMMAND: command };
    const { id } = await node.submit({ type: "bash_task", name: "trees", environment, array });
    const page = await open(`tasks/${id}`);
    const link = (name: string) => page.getByRole("link", { name });
    const cancel = page.getByRole("button", { name: "Cancel" });
    await link("2: Running").waitFor();
    writeFileSync(gate, "");
    await link("3: Running").hover();
    await page.getByRole("tooltip").getByText("#3 ash").waitFor();
    await page.getByRole("region", { name: "Failures" }).getByText("#2 elm").click();

    await page.getByText("log of elm").waitFor();
    expect(await page.getByText("log of oak").count()).toBe(0);
    expect(await cancel.count()).toBe(0);
    await link("Files").click();
    await link("elm.txt").click();
    await page.getByText("leaf of elm").waitFor();
    const download = page.waitForEvent("download");
    await page.getByRole("button", { name: "Download all" }).click();
    const names = execFileSync("tar", ["tzf", await (await download).path()], { encoding: "utf8" });
    expect(names.match(/.*\.txt/g)).toEqual(["elm.txt"]);

    await link("in pack").click();
    await cancel.waitFor();
    expect(await page.getByText("item pack of").count()).toBe(0);
    await link("#3 ash").waitFor();
    await expectAccessible(page);
    await link("#3 ash").click();
    await page.getByText("log of ash").waitFor();
    await node.request("PUT", `/task/${id}/cancel`);
  },
);

test(
  "results sort across pages, while their pack runs",
  { tags: ["smoke"] },
  async ({ open, node }) => {
    const command = `[ $lr != 5 ] || sleep 600; losses=(0 nan 10 9 1e-3)
    printf 'loss=%s\\nlr=<b>x</b>\\n' \${losses[lr]} > $BLANKET_OUTPUT`;
    const array = { matrix: { lr: [1, 2, 3, 4, 5] }, pack: 5 };
    const environment = { DEFAULT_COMMAND: command };
    const { id } = await node.submit({ type: "bash_task", environment, array });
    const page = await open(`tasks/${id}`);
    const results = page.getByRole("region", { name: "Results" });
    await results.getByText("<b>x</b>").nth(3).waitFor();
    await results.getByText("1e-3").waitFor();
    const headings = await results.getByRole("button").allTextContents();
    expect(headings).toEqual(["Member", "State", "lr", "loss", "result_lr"]);
    expect(await results.getByText("<b>x</b>").count()).toBe(4);
    const orders = { ascending: "#4 #3 #2 #1 #5", descending: "#2 #3 #4 #1 #5" };
    for (const [direction, order] of Object.entries(orders)) {
      await results.getByRole("button", { name: "loss" }).click();
      await results.locator(`[aria-sort=${direction}]`, { hasText: "loss" }).waitFor();
      expect((await results.getByRole("link").allTextContents()).join(" ")).toBe(order);
    }
    expect(await results.getByText("#4").getAttribute("href")).toContain("item=4");
    await node.request("PUT", `/task/${id}/cancel`);
  },
);
