/**
 * Goal: a reader can paste the commands of the README and docs/.
 * Method: bash runs them against a real node, page by page. Printed ports and task ids are replaced
 * with real ones. test/support/printed-commands.ts lists the exceptions.
 */
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";

import { checkout } from "../support/fault-tree.ts";
import { needs } from "../support/needs.ts";
import { startTestNode, type TestNode } from "../support/node.ts";
import {
  exceptions,
  matches,
  openTerminal,
  pageText,
  printedCommands,
  type PrintedCommand,
  type Terminal,
} from "../support/printed-commands.ts";
import { checkQuickStart } from "../support/quick-start.ts";

const commands = printedCommands();
const runnable = commands.filter((command) => !exceptions.some((each) => matches(command, each)));

let directory: string;

beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), "blanket-printed-"));
  for (const folder of ["bin", "data", "images", "new", "task-types", "jobs"])
    mkdirSync(join(directory, folder));
  // Makes curl exit with an error if the response is one.
  write(".curlrc", "fail\n");
});

afterAll(() => {
  rmSync(directory, { recursive: true, force: true });
});

test("every exception matches a printed command", () => {
  const unused = exceptions.filter((each) => !commands.some((command) => matches(command, each)));
  expect(unused).toEqual([]);
});

test("the original Blanket's quick start works", { tags: "smoke" }, async () => {
  needs("curl", "python3");
  const node = await startTestNode();
  onTestFinished(() => node.dispose());
  await checkQuickStart(terminal(node), [
    async (route) => (await node.request("GET", route)).text(),
  ]);
  expect(await (await node.request("GET", "/task/")).json()).toEqual([]);
});

describe("printed commands", { tags: "smoke" }, () => {
  needs("curl", "make", "openssl", "python3", "tar");
  let node: TestNode;
  /** Real tasks that stand in for the printed id. */
  let ids: Readonly<Record<"ended" | "editable" | "external", string>>;

  beforeAll(async () => {
    createExampleFiles();
    node = await startTestNode({
      args: ["--name", "rabbit", "--config", join(directory, "rabbit.toml")],
      cwd: directory,
      environment: { PATH: path() },
    });
    const form = new FormData();
    form.set("data", '{"type": "plain", "notBefore": "2100-01-01T00:00:00Z"}');
    form.set("old.csv", new Blob(["1"]), "old.csv");
    const editable = await fetch(`${node.url}/task/`, { method: "POST", body: form });
    const ended = await node.submit({ type: "plain" });
    const external = await node.submit({ type: "plain", tags: ["gpu"] });
    await node.reaches(ended.id, "SUCCESS");
    const { id } = (await editable.json()) as { id: string };
    ids = { ended: ended.id, editable: id, external: external.id };
  });

  afterAll(() => node.dispose());

  function taskFor({ page, line }: PrintedCommand): string {
    if (page === "docs/external-workers.md") return ids.external;
    return line.includes("-X PATCH") ? ids.editable : ids.ended;
  }

  const pages = [...Map.groupBy(runnable, ({ page }) => page)];
  test.each(pages)("%s", async (_page, printed) => {
    const shell = terminal(node);
    expect.assertions(printed.length);
    for (const command of printed) {
      await shell.run(command.line.replaceAll(/\b0e4f(?:61d2)?\b/g, taskFor(command)));
    }
  });
});

/** Creates the files and programs that the reference pages assume the reader has. */
function createExampleFiles(): void {
  copyFileSync(join(checkout, "README.md"), join(directory, "README.md"));
  for (const name of ["blanket.json", "logo.png", "new.csv"]) write(name, "1");
  write("data.json", '{"type": "python_hello"}');
  write("samples.csv", "sample,reads\nliver,liver.fq\n");
  write("data/june.csv", "1\n");
  write("images/tabby.jpg", "tabby");
  write("new/siamese.jpg", "siamese");
  const train = `import os
os.mkdir("model")
open("model/weights", "w").write(open("cats/tabby.jpg").read())
`;
  write("train.py", train);
  write("score.py", 'import os\nprint(os.listdir("model"))\n');
  write("Makefile", "all: data/june.csv\n");
  write("analyse.sh", "#!/bin/sh\nwc -l data/*.csv | tee report.txt\n", 0o755);
  write("rabbit.toml", 'resources.gpus = 1\nchannels.ops = { kind = "task", type = "plain" }\n');
  for (const name of ["convert", "aligner", "counter"])
    write(`bin/${name}`, '#!/bin/sh\necho "$@"\n', 0o755);
  // Unlike the shipped types, this one needs no tags.
  write("task-types/plain.toml", 'command = "true"\n');
  for (const page of ["docs/task-types.md", "docs/workflows.md", "docs/webhooks.md"]) {
    const examples = pageText(page).matchAll(
      /```toml\n(# ((?:task-types|jobs)\/\S+|\w+\.toml)\n.*?)```/gs,
    );
    for (const [, type, file] of examples) write(file, type);
  }
}

function write(name: string, content: string, mode = 0o644): void {
  writeFileSync(join(directory, name), content, { mode });
}

function path(): string {
  return `${join(checkout, "bin")}:${join(directory, "bin")}:${process.env["PATH"]}`;
}

function terminal(node: TestNode): Terminal {
  const own = { PATH: path(), CURL_HOME: directory, TMPDIR: directory, BLANKET_URL: node.url };
  return openTerminal({
    cwd: directory,
    env: { ...process.env, ...own },
    rewrite: (line) => line.replaceAll(/(localhost:|127\.0\.0\.1:|-p )87[78]3/g, `$1${node.port}`),
  });
}
