import { expect, onTestFinished } from "vitest";

import { privateTask } from "../../../src/core/rights/privacy.ts";
import type { TaskView } from "../../../src/core/task/task-view.ts";
import { expectAccessible, test } from "../../support/browser.ts";

const smoke = { tags: ["smoke"] };

test("two owners see whose tasks they change", smoke, async ({ open, node }) => {
  const post = async (path: string, body: object, headers = {}) => {
    const response = await fetch(node.url + path, {
      method: "POST",
      headers: { "content-type": "application/json", ...headers },
      body: JSON.stringify(body),
    });
    return (await response.json()) as { id: string; token: string };
  };
  const { token } = await post("/token/", { name: "student", scope: "submit", own: true });
  const extraHTTPHeaders = { authorization: `Bearer ${token}` };
  const task = {
    type: "bash_task",
    name: "web-owned",
    tags: ["nowhere"],
    environment: { DEFAULT_COMMAND: "true" },
  };
  const [mine, theirs] = [await post("/task/", task), await post("/task/", task, extraHTTPHeaders)];
  onTestFinished(async () => {
    for (const { id } of [mine, theirs]) await node.request("DELETE", `/task/${id}`);
    await node.request("DELETE", "/token/student");
  });

  const page = await open("tasks?name=web-owned");
  const student = await open("tasks?name=web-owned", { extraHTTPHeaders });
  for (const each of [page, student]) {
    await each.getByRole("cell", { name: "student" }).waitFor();
    await each.getByLabel("Select all matching tasks").click();
    await each.getByRole("button", { name: "Cancel", exact: true }).click();
  }
  await page.getByText("1 task belongs to someone else.").waitFor();
  await student.getByText(/1 task is left out.* only your own tasks/).waitFor();
  await student.getByRole("button", { name: "Cancel 1 task" }).click();
  await page.keyboard.press("Escape");
  await page.getByRole("button", { name: "Mine" }).click();
  await page.getByRole("cell", { name: "student" }).waitFor({ state: "hidden" });
  await expectAccessible(page);

  await page.goto(`${node.url}/ui/tasks/${theirs.id}/details`);
  await page.getByText(/cancelled .* by student/).waitFor();
  await student.goto(`${node.url}/ui/tasks/${mine.id}`);
  await student.getByText("Why it is waiting").waitFor();
  expect(await student.getByRole("button", { name: /Cancel|Edit|Remove/ }).count()).toBe(0);
});

test("a private task has no tabs and no actions", smoke, async ({ open, node }) => {
  const body = { type: "bash_task", tags: ["nowhere"], environment: { DEFAULT_COMMAND: "true" } };
  const task = (await (await node.request("POST", "/task/", body)).json()) as TaskView;
  onTestFinished(async () => {
    await node.request("DELETE", `/task/${task.id}`);
  });
  const page = await open("tasks");
  // Real accounts need root.
  await page.route(`**/task/${task.id}`, (route) => route.fulfill({ json: privateTask(task) }));
  await page.goto(`${node.url}/ui/tasks/${task.id}/log`);
  await page.getByText("This task is private").waitFor();
  await page.getByRole("heading", { name: "(private)" }).waitFor();
  expect(await page.getByRole("button", { name: /Cancel|Edit|Remove|again/ }).count()).toBe(0);
  expect(await page.getByLabel("Views of the task").count()).toBe(0);
});
