import { expect } from "vitest";

import { expectAccessible, test } from "../../support/browser.ts";

const steps = {
  list: { command: "true" },
  cut: { command: 'test "$BLANKET_INDEX" != 2', each: ["a", "<b>b</b>", "c"], needs: ["list"] },
  ship: { command: "true", needs: ["cut"] },
  alert: { command: "echo paged", needs: ["cut"], if: "failure" },
};

test("a run leads to its failed member", { tags: ["smoke"] }, async ({ open, node }) => {
  expect((await node.request("PUT", "/task_type/web-flow", { steps })).ok).toBe(true);
  const { id } = await node.submit({ type: "web-flow" });
  const page = await open(`tasks/${id}`);
  const step = (name: string) => page.locator(`[data-step=${name}]`);
  await page.locator("[data-step=alert][data-state=SUCCESS]").waitFor();
  expect(await step("alert").innerText()).toContain("on failure");
  const failure = page.getByRole("region", { name: "Failures" }).getByRole("listitem");
  expect(await failure.innerText()).toMatch(/#2 <b>b<\/b>\s+exited with code 1/);
  await expectAccessible(page);

  await step("ship").click();
  await page.getByRole("region", { name: "Step ship" }).getByText("cut did not succeed").waitFor();

  await page.getByRole("link", { name: "Gantt chart" }).click();
  await page.getByRole("button", { name: "3 members of cut" }).click();
  await page.getByRole("link", { name: "#3 c" }).waitFor();
  await expectAccessible(page);

  await page.getByRole("link", { name: "cut", exact: true }).click();
  await page.getByRole("link", { name: "1: Success" }).press("ArrowRight");
  await page.getByRole("tooltip").getByText("<b>b</b>").waitFor();
  await page.keyboard.press("Enter");
  const answer = await node.request("GET", `/task/?parent=${id}&states=ERROR`);
  const [failed] = (await answer.json()) as { id: string }[];
  await page.waitForURL(`**/tasks/${failed?.id}`);
  await node.request("DELETE", "/task_type/web-flow");
});

test("the grid has a cell for each item of a pack", { tags: ["smoke"] }, async ({ open, node }) => {
  const environment = { DEFAULT_COMMAND: "[ $BLANKET_INDEX != 20 ]" };
  const array = { range: "10-50:10", pack: 3 };
  const { id } = await node.submit({ type: "bash_task", environment, array });
  const page = await open(`tasks/${id}`);
  for (const index of [10, 30, 40, 50])
    await page.getByRole("link", { name: `${index}: Success` }).waitFor();
  await page
    .getByRole("region", { name: "Failures" })
    .getByText(/#20.*exited with code 1/)
    .waitFor();
  await page.getByRole("link", { name: "10: Success" }).press("ArrowRight");
  await page.getByRole("tooltip").getByText("exited with code 1").waitFor();
  expect(await page.getByRole("tooltip").innerText()).toContain("#20");
  await page.keyboard.press("Enter");
  const answer = await node.request("GET", `/task/?parent=${id}&states=ERROR`);
  const [failed] = (await answer.json()) as { id: string }[];
  await page.waitForURL(`**/tasks/${failed?.id}?item=20`);
});

test(
  "a run is rejected, retried, approved and torn down",
  { tags: ["smoke"] },
  async ({ open, node }) => {
    const gated = {
      lint: { command: "false", allow_failure: true },
      ship: { command: "sleep 600", needs: ["lint"], approve: "Ship <b>it</b>?" },
      down: { command: "true", needs: ["ship"], if: "always" },
    };
    expect((await node.request("PUT", "/task_type/web-gate", { steps: gated })).ok).toBe(true);
    const { id } = await node.submit({ type: "web-gate" });
    const page = await open(`tasks/${id}`);
    const press = (name: string) => page.getByRole("button", { name, exact: true }).click();
    const reaches = (step: string, state: string) =>
      page.locator(`[data-step=${step}][data-state=${state}]`).waitFor();
    await page
      .getByRole("region", { name: "Approval of ship" })
      .getByText("Ship <b>it</b>?")
      .waitFor();
    expect(await page.locator("[data-step=lint]").innerText()).toContain("may fail");
    await page.locator("[data-step=ship]").getByText("Needs approval").waitFor();
    await expectAccessible(page);

    // The second click must not answer the question that the first one opens.
    await page.getByRole("button", { name: "Reject" }).dblclick();
    await page.getByRole("heading", { name: "Reject the step ship of web-gate?" }).waitFor();
    await press("Close");
    expect((await node.task(id)).cause).toBe("approval");
    await press("Reject");
    await press("Reject the step");
    await reaches("ship", "STOPPED");
    await page.locator("[data-step=ship]").click();
    await press("Retry from this step");
    await press("Retry the run");
    await press("Approve");
    await reaches("ship", "RUNNING");
    await page.getByRole("region", { name: "Step ship" }).getByText("Approved by").waitFor();

    await press("Cancel");
    await page.getByLabel("Tear down").check();
    await press("Cancel the workflow");
    await reaches("ship", "STOPPED");
    await reaches("down", "SUCCESS");
    await node.request("DELETE", "/task_type/web-gate");
  },
);
