import { expect, onTestFinished } from "vitest";

import type { Definitions } from "../../../src/core/named/applied-type.ts";
import type { TaskView } from "../../../src/core/task/task-view.ts";
import { expectAccessible, test } from "../../support/browser.ts";

const smoke = { tags: ["smoke"] };

test("a schedule is created, run, backfilled, paused and deleted", smoke, async ({ open }) => {
  const page = await open("schedules?new", { timezoneId: "UTC" });
  const button = (name: string) => page.getByRole("button", { name, exact: true });
  await page.getByLabel("Schedule name").fill("ui-yearly");
  await page.getByLabel("Expression").fill("61 2 1 1 *");
  await page.getByRole("status").getByText("61").waitFor();
  await page.getByLabel("Expression").fill("30 2 1 1 *");
  await page.getByRole("status").getByText("At 02:30").waitFor();
  await page.getByRole("textbox", { name: "Command" }).fill("true");
  await expectAccessible(page);
  await button("Create schedule").click();

  await button("Backfill").click();
  await page.getByLabel("From", { exact: true }).fill("2020-01-01T00:00");
  await page.getByLabel("To", { exact: true }).fill("2021-06-01T00:00");
  await button("Run 2 ticks").click();
  const successes = page.getByRole("cell", { name: "Success" });
  await successes.nth(1).waitFor();
  await button("Run now").click();
  await successes.nth(2).waitFor();
  await button("Pause").click();
  await button("Resume").waitFor();
  await expectAccessible(page);

  const list = await open("tasks");
  await list.getByRole("link", { name: "and 2 earlier runs" }).click();
  await list.getByRole("link", { name: "ui-yearly", exact: true }).nth(2).waitFor();

  await button("Delete").click();
  await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
  await page.waitForURL("**/ui/schedules");
});

test(
  "an edit keeps masked values and the fields that were not touched",
  smoke,
  async ({ open, node }) => {
    const task = {
      type: "echo_task",
      environment: { API_TOKEN: "hunter2" },
      labels: { a: "b" },
      retries: 2,
      notify: { to: [], on: ["failure"] },
      driver: "laboratory",
      image: "debian",
      driverOptions: { token: "hunter3" },
    };
    await node.request("PUT", "/schedule/ui-edited", { when: "@every 20h", task });
    onTestFinished(async () => {
      await node.request("DELETE", "/schedule/ui-edited");
    });
    const page = await open("schedules");
    await page.getByRole("img", { name: "1 run, the first" }).first().waitFor();
    await expectAccessible(page);
    await page.getByRole("table").getByRole("link", { name: "ui-edited" }).click();
    await page.getByRole("link", { name: "Edit", exact: true }).click();
    await page.getByLabel("Timeout").fill("5m");
    await page.getByLabel("Driver options").fill("token=***\nnetwork=none");
    await page.locator("summary", { hasText: "Resources" }).click();
    await page.getByLabel("Memory", { exact: true }).fill("2G");
    await page.getByRole("button", { name: "Save changes" }).click();
    await page.locator("[aria-invalid=true]:focus").fill("2GB");
    await expectAccessible(page);
    await page.getByRole("button", { name: "Save changes" }).click();
    await page.waitForURL("**/ui/schedules/ui-edited");

    const stored = (await (await node.request("GET", "/export/definitions")).json()) as Definitions;
    expect(stored.schedules.find(({ name }) => name === "ui-edited")?.task).toMatchObject({
      ...task,
      timeout: 300,
      driverOptions: { token: "hunter3", network: "none" },
      resources: { memory: 2e9 },
    });
  },
);

test("a run of a changed schedule offers the current version", smoke, async ({ open, node }) => {
  const path = "/schedule/ui-changed";
  const save = (version: string) =>
    node.request("PUT", path, {
      title: "Back up the photos",
      when: "@yearly",
      task: { type: "echo_task", labels: { version } },
    });
  await save("old");
  onTestFinished(async () => {
    await node.request("DELETE", path);
  });
  const [old] = (await (await node.request("POST", `${path}/run`)).json()) as [TaskView];
  await node.reaches(old.id, "SUCCESS");
  await save("new");

  const page = await open(`tasks/${old.id}`);
  await page.getByText("schedule Back up the photos (changed since)").waitFor();
  const button = page.getByRole("button", { name: "Run current version" });
  await button.click();
  await page.waitForURL(({ pathname }) => !pathname.includes(old.id));
  const current = await node.request("GET", `/task/${page.url().split("/").at(-1)}`);
  expect(await current.json()).toMatchObject({
    schedule: "ui-changed",
    labels: { version: "new" },
  });
  await button.waitFor({ state: "detached" });
});

test("a draft is announced, and overwrites no other edit", smoke, async ({ open, node }) => {
  const path = "/schedule/ui-drafted";
  const task = (command: string) => ({
    type: "bash_task",
    environment: { DEFAULT_COMMAND: command },
  });
  const stored = async () => (await node.request("GET", path)).json();
  await node.request("PUT", path, { when: "@yearly", task: task("echo old") });
  onTestFinished(async () => {
    await node.request("DELETE", path);
  });
  const page = await open("schedules/ui-drafted/edit");
  const button = (name: string) => page.getByRole("button", { name, exact: true });
  const command = page.getByRole("textbox", { name: "Command" });
  /** The edit arrives between the page's last look at the schedule and its save. */
  async function saveAfter(edit: () => Promise<unknown>): Promise<void> {
    let isFirst = true;
    await page.route(`**${path}`, async (route) => {
      if (isFirst && route.request().method() === "PATCH") {
        isFirst = false;
        await edit();
      }
      await route.continue();
    });
    await button("Save changes").click();
  }

  await command.fill("echo mine");
  await button("Discard changes").click();
  await page.getByRole("dialog").getByText("Discard the draft?").waitFor();
  await page.keyboard.press("Escape");
  await node.request("PATCH", path, { when: "@monthly" });
  await page.reload();
  await page.getByText("your earlier input for: Command.").waitFor();
  expect(await page.getByLabel("Expression").inputValue()).toBe("@monthly");

  await saveAfter(() => node.request("PATCH", path, { task: task("echo theirs") }));
  await page.locator("[role=alert]:focus").getByText("echo theirs").waitFor();
  expect(await stored()).toMatchObject({ task: task("echo theirs") });
  await expectAccessible(page);
  await button("Keep my draft").click();
  await saveAfter(() => node.request("PATCH", path, { title: "Theirs" }));
  await page.waitForURL("**/ui/schedules/ui-drafted");
  expect(await stored()).toMatchObject({ title: "Theirs", task: task("echo mine") });

  await page.getByRole("link", { name: "Edit", exact: true }).click();
  await command.fill("echo rescued");
  await saveAfter(() => node.request("DELETE", path));
  await page.getByText("This schedule was deleted").waitFor();
  await button("Create schedule").click();
  await page.waitForURL("**/ui/schedules/ui-drafted");
  expect(await stored()).toMatchObject({ when: "@monthly", task: task("echo rescued") });
});

test("a filter finds a schedule whose type has changed", smoke, async ({ open, node }) => {
  const type = "ui-strict";
  const paths = ["/schedule/ui-strict-broken", "/schedule/ui-strict-fine", `/task_type/${type}`];
  onTestFinished(async () => {
    for (const path of paths) await node.request("DELETE", path);
  });
  await node.request("PUT", `/task_type/${type}`, { command: "true" });
  await node.request("PUT", "/schedule/ui-strict-broken", { when: "@every 1s", task: { type } });
  await node.request("PUT", "/schedule/ui-strict-fine", {
    title: "Report failing disks",
    when: "@yearly",
    task: { type: "echo_task" },
  });
  const environment = { required: [{ name: "REGION" }] };
  await node.request("PUT", `/task_type/${type}`, { command: "true", environment });

  const page = await open("schedules?q=ui-strict");
  await page.getByRole("button", { name: "In trouble 1" }).click();
  await page.waitForURL(/state=trouble/);
  await page.getByText("Report failing disks").waitFor({ state: "detached" });
  await page.getByRole("link", { name: "ui-strict-broken", exact: true }).waitFor();
  await expectAccessible(page);
});
