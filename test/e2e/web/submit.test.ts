import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";

import type { Page } from "playwright-core";
import { expect } from "vitest";

import type { TaskView } from "../../../src/core/task/task-view.ts";
import { blanketCommand, curlCommand } from "../../../src/web/pages/submit/commands.ts";
import { emptyDraft } from "../../../src/web/pages/submit/draft.ts";
import { submissionOf } from "../../../src/web/pages/submit/submission.ts";
import { expectAccessible, test as base } from "../../support/browser.ts";
import { launcher } from "../../support/cli.ts";

const smoke = { tags: ["smoke"] };
const files = { data: "a\nb\n", "it's a; b,c.txt": "text" };

/** `shell` runs a command next to `files`, and returns the task that it has submitted. */
const test = base.extend<{ shell: (command: string) => Promise<TaskView> }>({
  shell: async ({ node }, use) => {
    const cwd = mkdtempSync(join(tmpdir(), "blanket-submit-"));
    for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
    writeFileSync(join(cwd, "blanket.stdin"), "input");
    const env = { ...process.env, PATH: `${dirname(launcher)}:${process.env["PATH"]}` };
    await use(async (command) => {
      const { stdout, stderr } = await promisify(execFile)("sh", ["-c", command], { cwd, env });
      return node.task(/[\da-f]{8}/.exec(stdout)?.[0] ?? stdout + stderr);
    });
    rmSync(cwd, { recursive: true });
  },
});

function given(task: TaskView) {
  const { type, name, defaultEnv, tags, labels, priority, timeout, retries, notBefore, stdin } =
    task;
  const uploads = task.files.map(({ path, sha256 }) => `${path} ${sha256}`).toSorted();
  const { outputs, onLost, cwd, resources, expires } = task;
  const more = {
    outputs,
    onLost,
    cwd,
    resources,
    expires,
    after: task.after.map(({ id, on }) => id + on),
    total: task.group?.total,
    limit: task.group?.maxParallel,
  };
  return {
    type,
    name,
    defaultEnv,
    tags,
    labels,
    priority,
    timeout,
    retries,
    notBefore,
    stdin,
    uploads,
    ...more,
  };
}

async function submittedId(page: Page): Promise<string> {
  await page.waitForURL(/\/tasks\/[\da-f-]{36}/);
  return /[\da-f-]{36}/.exec(page.url())?.[0] ?? "";
}

test(
  "the form, its commands and a copy all make the same task",
  smoke,
  async ({ open, node, shell }) => {
    const page = await open("submit");
    const field = (label: string) => page.getByLabel(label, { exact: true });
    await field("Command").fill(`echo "it's $HOME" \`true\`; cat ./*.txt \\\n  data # é!`);
    await page.getByRole("button", { name: "Add a variable" }).click();
    await page.locator("[aria-label='Variable name']:focus").fill("MY_TOKEN");
    await field("Value of MY_TOKEN").fill("-x;type=y");
    const dataTransfer = await page.evaluateHandle((contents) => {
      const transfer = new DataTransfer();
      for (const [name, text] of Object.entries(contents))
        transfer.items.add(new File([text], name));
      return transfer;
    }, files);
    await page.getByText("Drop files").dispatchEvent("drop", { dataTransfer });
    await page.locator("summary", { hasText: /^Options/ }).click();
    await field("Name").fill("from the form");
    await field("Priority").fill("-5");
    await field("Timeout").fill("soon");
    await page.getByRole("button", { name: "Submit" }).click();
    await page.getByRole("alert").getByText('"soon"').waitFor();
    expect(await field("Timeout").getAttribute("aria-invalid")).toBe("true");
    await expectAccessible(page);
    await field("Timeout").fill("90s");
    await page.locator("summary", { hasText: "Resources" }).click();
    await field("Memory").fill("256MiB");
    await page.getByRole("link", { name: "Types", exact: true }).click();
    await page.getByRole("link", { name: "Run echo_task" }).waitFor();
    await page.goBack();
    await page.getByText("your earlier input").waitFor();

    const commands = await page.locator(".command code").allTextContents();
    await page.getByRole("button", { name: "Submit" }).dblclick();
    const task = await node.reaches(await submittedId(page), "SUCCESS");
    expect(await (await node.request("GET", "/task/?count=1&name=from+the+form")).json()).toBe(1);
    expect(task).toMatchObject({ priority: -5, timeout: 90, files: [{}, {}] });
    expect(task.resources).toEqual({ memory: 2 ** 28 });
    await page.locator(".task-usage").getByText("of 268 MB").waitFor();
    expect((await Promise.all(commands.map(shell))).map(given)).toEqual([given(task), given(task)]);

    expect(await page.evaluate("Object.keys(sessionStorage).join()")).not.toContain("submit");

    await page.goto(`${node.url}/ui/submit?from=${task.id}`);
    await page.getByRole("button", { name: "Submit" }).click();
    await page.getByRole("alert").getByText("MY_TOKEN is hidden").waitFor();
    await field("Value of MY_TOKEN").fill("again");
    await page.keyboard.press("Enter");
    expect(given(await node.reaches(await submittedId(page), "SUCCESS"))).toEqual(given(task));
  },
);

test(
  "a copy asks for the secrets, and keeps them out of the page",
  smoke,
  async ({ node, open }) => {
    const environment = { DEFAULT_COMMAND: '[ "${#WORD}" = 6 ]' };
    const task = await node.submit({ type: "bash_task", environment, secrets: { WORD: "pea" } });
    const page = await open(`submit?from=${task.id}`);
    await page.getByRole("button", { name: "Submit" }).click();
    await page.getByRole("alert").getByText("Enter the value of WORD").waitFor();
    await page.getByLabel("Value of WORD").fill("carrot");
    await page.getByText("--secret WORD").waitFor();
    const kept = () => JSON.stringify([document.body.innerText, sessionStorage, localStorage]);
    expect(await page.evaluate(kept)).not.toContain("carrot");
    await page.keyboard.press("Enter");
    const copy = await node.reaches(await submittedId(page), "SUCCESS");
    expect(copy).toMatchObject({ secretNames: ["WORD"] });
    await page.getByRole("link", { name: "Details" }).click();
    await page.getByText("Secrets", { exact: true }).waitFor();
  },
);

test(
  "a blank form takes a secret, and a reload keeps only its name",
  smoke,
  async ({ node, open }) => {
    const page = await open("submit?type=bash_task");
    await page.getByLabel("Command", { exact: true }).fill('echo "${#KEY} $KEY"');
    await page.getByRole("button", { name: "Add a secret" }).click();
    await page.getByLabel("Secret name").fill("KEY");
    const value = page.getByLabel("Value of KEY");
    await value.fill("carrot");
    await page.getByText("--secret KEY").waitFor();
    await page.reload();
    await page.getByRole("button", { name: "Submit" }).click();
    await page.getByRole("alert").getByText("Enter the value of KEY").waitFor();
    await value.fill("two\nlines");
    expect(await value.evaluate((box) => getComputedStyle(box).webkitTextSecurity)).toBe("disc");
    await page.keyboard.press("Enter");
    const task = await node.reaches(await submittedId(page), "SUCCESS");
    expect(task).toMatchObject({ secretNames: ["KEY"] });
    await page.getByText("9 ***").waitFor();
  },
);

test("both commands agree on the other options", smoke, async ({ node, shell }) => {
  const { id } = await node.submit({ type: "echo_task" });
  const type = { name: "echo_task", variables: [], tags: [], defaults: {} };
  const upload = (path: string) => [{ path, sizeBytes: 0, content: new Blob() }];
  const target = { url: `${node.url}/`, needsToken: false };
  const cases = [
    { options: { matrix: "A = 1, 2\nB=x y,z", maxParallel: "2", tags: "unix, a", afterAny: id } },
    { options: { cpus: "0.5", pids: "99" } },
    { options: { gang: "2", gpus: "1" } },
    {
      options: { each: "data", labels: "a=b c\nd=", retries: "2", onLost: "skip" },
      uploads: upload("data"),
    },
    {
      options: { stdin: "blanket.stdin", cwd: "/tmp", outputs: "*.png\nb", after: id },
      uploads: upload("blanket.stdin"),
    },
  ];
  await Promise.all(
    cases.map(async (draft) => {
      const options = {
        ...draft.options,
        notBefore: "2099-01-02T03:04",
        expires: "2099-02-03T04:05",
      };
      const submission = submissionOf({ ...emptyDraft, ...draft, options }, type);
      const commands = [blanketCommand(submission, target), curlCommand(submission, target) ?? ""];
      const tasks = await Promise.all(commands.map(shell));
      for (const task of tasks) await node.request("DELETE", `/task/${task.id}`);
      const [first, second] = tasks.map(given);
      expect(first).toEqual(second);
    }),
  );
});

test(
  "a sweep fills in its placeholders, and a member's copy runs what it shows",
  smoke,
  async ({ open, node }) => {
    const page = await open("submit?type=bash_task");
    const command = page.getByLabel("Command", { exact: true });
    const submit = page.getByRole("button", { name: "Submit" });
    async function submitted() {
      await submit.click();
      await page.waitForURL(/tasks\//);
      return node.reaches(page.url().split("/").at(-1).split("?")[0], "SUCCESS");
    }
    const logOf = async ({ id }) => (await node.request("GET", `/task/${id}/log/tail`)).text();
    await command.fill("echo lr={lr} --epochs 10");
    await page.locator("summary", { hasText: "Array" }).click();
    await page.getByLabel("Matrix").fill("LR=0.1,0.01");
    await submit.click();
    await page.getByText("{lr} names no column").first().waitFor();
    await command.fill("echo lr={LR} --epochs 10");
    const sweep = await submitted();
    const members = await (await node.request("GET", `/task/?parent=${sweep.id}`)).json();
    expect(await Promise.all(members.map(logOf))).toEqual([
      "lr=0.1 --epochs 10\n",
      "lr=0.01 --epochs 10\n",
    ]);

    await page.goto(`${node.url}/ui/submit?from=${members[1].id}`);
    expect(await command.inputValue()).toBe("echo lr={LR} --epochs 10");
    await command.fill("echo lr={LR} --epochs 99");
    expect(await logOf(await submitted())).toBe("lr=0.01 --epochs 99\n");
    await page.getByRole("heading", { name: "echo lr={LR} --epochs 99" }).waitFor();
  },
);

test("an uploaded job script gives the task its options", smoke, async ({ open, node }) => {
  const page = await open("submit");
  await page.getByLabel("Command", { exact: true }).fill("./job.sh");
  const buffer = Buffer.from('#!/bin/sh\n#SBATCH --time=5\ntest "$SLURM_NNODES" = 1\n');
  await page
    .locator("input[type=file]")
    .setInputFiles({ name: "job.sh", mimeType: "text/plain", buffer });
  await page.getByRole("button", { name: "Remove job.sh" }).waitFor();
  await page.getByRole("button", { name: "Submit" }).click();
  const id = await submittedId(page);
  await node.reaches(id, "SUCCESS");
  expect(await node.task(id)).toMatchObject({ timeout: 300 });
});

test(
  "an uploaded script can be run, also with the curl command",
  smoke,
  async ({ open, node, shell }) => {
    const page = await open("submit");
    await page.getByLabel("Command", { exact: true }).fill("./go.sh && test ! -x data");
    await page.locator("input[type=file]").setInputFiles(
      (["go.sh", "data"] as const).map((name) => ({
        name,
        mimeType: "text/plain",
        buffer: Buffer.from(name === "data" ? files.data : "#!/bin/sh\n"),
      })),
    );
    await page.getByRole("button", { name: "Remove go.sh" }).waitFor();
    await page.getByRole("button", { name: "Submit" }).click();
    await node.reaches(await submittedId(page), "SUCCESS");

    const uploads = [
      { path: "data", sizeBytes: 0, content: new Blob(), executable: true as const },
    ];
    const type = { name: "echo_task", variables: [], tags: [], defaults: {} };
    const submission = submissionOf({ ...emptyDraft, uploads }, type);
    const task = await shell(
      curlCommand(submission, { url: `${node.url}/`, needsToken: false }) ?? "",
    );
    expect(task.files).toMatchObject([{ path: "data", executable: true }]);
  },
);

test("a copy asks again for what a reload has lost", smoke, async ({ open, node }) => {
  const toml = `command = 'test "$(cat run.sh) $API_TOKEN $DB_PASSWORD" = "new  own"'
[[environment.optional]]\nname = "API_TOKEN"
[[environment.default]]\nname = "DB_PASSWORD"\nvalue = "default"`;
  await node.request("PUT", "/task_type/ui-copied", { toml });
  const form = new FormData();
  const environment = { API_TOKEN: "a", DB_PASSWORD: "b" };
  form.append("data", JSON.stringify({ type: "ui-copied", environment }));
  form.append("run.sh", new Blob(["old"]));
  const response = await fetch(`${node.url}/task/`, { method: "POST", body: form });
  const page = await open(`submit?from=${((await response.json()) as TaskView).id}`);
  const button = (name: string) => page.getByRole("button", { name, exact: true });
  async function addScript(): Promise<void> {
    const file = { name: "run.sh", mimeType: "text/plain", buffer: Buffer.from("new") };
    await page.locator("input[type=file]").setInputFiles(file);
    await page.getByLabel("run.sh is executable").waitFor();
  }

  await addScript();
  await button("Submit").click();
  await page.getByRole("alert").getByText("DB_PASSWORD is hidden").waitFor();
  await button("Run without API_TOKEN").click();
  await page.getByLabel("DB_PASSWORD").fill("hunter2");
  expect(await page.evaluate("JSON.stringify(sessionStorage)")).not.toContain("hunter2");
  await page.reload();
  await page.getByLabel("DB_PASSWORD").fill("own");
  await button("Submit").click();
  await page.locator("[role=alert]:focus").getByText("again: run.sh.").waitFor();
  await expectAccessible(page);
  await addScript();
  await button("Submit").click();
  await node.reaches(await submittedId(page), "SUCCESS");
  await node.request("DELETE", "/task_type/ui-copied");
});

test("a lost answer makes one task, and half-typed input none", smoke, async ({ open, node }) => {
  const page = await open("submit?type=bash_task");
  const submit = page.getByRole("button", { name: "Submit" });
  const count = async () => (await node.request("GET", "/task/?count=1&name=ui-lost")).json();
  await page.getByLabel("Command", { exact: true }).fill("cat a%22b.txt");
  const file = { name: "a%22b.txt", mimeType: "text/plain", buffer: Buffer.from("a") };
  await page.locator("input[type=file]").setInputFiles(file);
  await page.getByRole("button", { name: "Add a variable" }).click();
  await page.getByLabel("Variable name").fill("LEVEL");
  await page.keyboard.press("Enter");
  await page.locator("[aria-label='Value of LEVEL']:focus").fill("1");
  const section = page.locator("summary", { hasText: /^Options/ });
  await section.click();
  await page.getByLabel("Name", { exact: true }).fill("ui-lost");
  await page.getByLabel("Start time").press("1");
  await section.click();
  await submit.click();
  await page.locator("[type=datetime-local]:focus").press("Backspace");
  expect(await count()).toBe(0);

  // The request is sent, but its answer never reaches the form.
  await page.evaluate(() => {
    const real = fetch;
    globalThis.fetch = async (url, options) => {
      const response = await real(url, options);
      if (options?.method !== "POST") return response;
      globalThis.fetch = real;
      throw new TypeError("Failed to fetch");
    };
  });
  await submit.click();
  await page.getByText("may have been submitted").waitFor();
  await submit.click();
  const { id } = await node.reaches(await submittedId(page), "SUCCESS");
  expect(await count()).toBe(1);
  await page.getByRole("link", { name: "Details" }).click();
  await page.getByText("LEVEL").first().waitFor();
  expect(await page.getByText(/auto-[\da-f]{8}/).count()).toBe(0);

  for (const expected of [2, 3]) {
    await page.goto(`${node.url}/ui/submit?from=${id}`);
    await submit.click();
    await submittedId(page);
    expect(await count()).toBe(expected);
  }
});
