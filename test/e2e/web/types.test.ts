import { createHash } from "node:crypto";

import { expect } from "vitest";

import { createClient } from "../../../src/client/index.ts";
import type { Definitions } from "../../../src/core/named/applied-type.ts";
import { expectAccessible, test } from "../../support/browser.ts";
import { hookSecret, hookTable, signed } from "../../support/hooks.ts";

const smoke = { tags: ["smoke"] };

test(
  "a new type is checked as it is typed, and survives a reload",
  smoke,
  async ({ open, node }) => {
    const page = await open("types?new");
    const apply = page.getByRole("button", { name: "Apply to the cluster" });
    // `fill` selects the text without the editor's knowledge.
    const replaceText = async (text: string) => {
      await page.getByRole("textbox", { name: "TOML" }).press("Control+a");
      await page.keyboard.insertText(text);
    };
    await page.getByLabel("Name", { exact: true }).fill("ui-new");
    await replaceText('command = "true"\ntimout = 5');
    await page.locator(".cm-lintRange-error", { hasText: "timout" }).waitFor();
    expect(await apply.isDisabled()).toBe(true);
    await expectAccessible(page);

    await page.reload();
    await page.getByRole("button", { name: "2:1" }).waitFor();
    await replaceText('steps.first.type = "echo_tsk"');
    await page.getByText("change it to echo_task").waitFor();
    await page.getByRole("status").getByText("1 warning").waitFor();
    await replaceText('[steps.first]\ncommand = "true"');
    await page.getByText('+ steps.first.command = "true"').waitFor();
    await apply.click();
    await page.getByText("first", { exact: true }).waitFor();
    await page.getByRole("button", { name: "Remove" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Remove" }).click();
    await page.getByRole("link", { name: "Run echo_task" }).waitFor();
    expect((await node.request("DELETE", "/task_type/ui-new?dryRun=true")).status).toBe(404);
    await expectAccessible(page);
  },
);

test(
  "an edit keeps included files and secret values",
  smoke,
  async ({ open, nodes: [node, other] }) => {
    const sha256 = createHash("sha256").update("echo ok").digest("hex");
    await fetch(`${other.url}/blob/${sha256}`, { method: "PUT", body: "echo ok" });
    const uploads = [{ path: "run.sh", sha256 }];
    const toml = `command = "sh run.sh"\nfiles_to_include = [["run.sh"]]\n[[environment.default]]\nname = "API_TOKEN"\nvalue = "hunter2"\n`;
    expect((await other.request("PUT", "/task_type/ui-kept", { toml, uploads })).status).toBe(201);
    const stored = async () => {
      const { types } = (await (
        await node.request("GET", "/export/definitions")
      ).json()) as Definitions;
      return types.find(({ name }) => name === "ui-kept");
    };
    await expect.poll(stored, { timeout: 20_000 }).toBeDefined();

    const page = await open("types/ui-kept/edit");
    await page.getByRole("textbox", { name: "TOML" }).press("Control+Home");
    await page.keyboard.type("priority = 5\n");
    await page.getByText("+ priority = 5").waitFor();
    await page.getByRole("button", { name: "Apply to the cluster" }).click();
    await page.getByText('value = "***"').waitFor();
    await expectAccessible(page);
    expect(await stored()).toMatchObject({ toml: `priority = 5\n${toml}`, uploads });
    await node.request("DELETE", "/task_type/ui-kept");
  },
);

test("the editor overwrites no unseen change", smoke, async ({ open, nodes }) => {
  const [node, other] = nodes;
  const toml = 'command = "echo v1"\n';
  const theirs = `${toml}[[schedule]]\nname = "ui-nightly"\nwhen = "0 3 * * *"\n`;
  const schedule = async () => (await node.request("GET", "/schedule/ui-nightly")).status;
  await node.request("PUT", "/task_type/ui-raced", { toml });
  const page = await open("types/ui-raced/edit");
  const apply = page.getByRole("button", { name: "Apply to the cluster" });
  await page.getByRole("textbox", { name: "TOML" }).press("Control+Home");
  await page.keyboard.insertText("priority = 5\n");
  await page.getByText("+ priority = 5").waitFor();

  await page.route(
    "**/task_type/ui-raced",
    async (route) => {
      await other.request("PUT", "/task_type/ui-raced", { toml: theirs });
      await route.continue();
    },
    { times: 1 },
  );
  const response = page.waitForResponse("**/task_type/ui-raced");
  await apply.click();
  expect((await response).status()).toBe(412);
  expect(await schedule()).toBe(200);

  await page.getByText("- schedule ui-nightly is removed").waitFor();
  await page.getByRole("button", { name: "Keep my draft" }).click();
  await apply.click();
  await page.getByText("Applied ui-raced").waitFor();
  expect(await schedule()).toBe(404);

  const client = createClient({ url: node.url });
  const put = (revision: number | null) => client.applyTaskType("ui-raced", { toml }, { revision });
  for (const revision of [null, 1])
    await expect(put(revision)).rejects.toMatchObject({ code: "TASK_CHANGED" });
  expect(await put(2)).toMatchObject({ result: "changed" });
  client.close();
  await node.request("DELETE", "/task_type/ui-raced");
});

test("a type shows its hooks, and their deliveries as text", smoke, async ({ open, node }) => {
  const toml = `command = "true"${hookTable()}match = { "/ref" = "main" }`;
  await node.request("PUT", "/secret/GIT_HOOK", { value: hookSecret });
  await node.request("PUT", "/task_type/ui-hooked", { toml });
  for (const ref of ["main", "<b>other</b>"]) {
    await fetch(`${node.url}/hook/push`, { method: "POST", ...signed({ ref }) });
  }
  const page = await open("types/ui-hooked");
  await page.getByText('/ref is "<b>other</b>", not "main"').waitFor();
  expect(await page.getByText("POST /hook/push").count()).toBe(1);
  await expectAccessible(page);
});
