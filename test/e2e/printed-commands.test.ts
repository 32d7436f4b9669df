/**
 * Goal: what the pages print can be pasted.
 * Method: bash runs every command of the README and of docs/ against a real node, in the order of
 * the pages, in a directory with the files that they name. Printed ids and ports are replaced. The
 * list below has those that can't be run here, each with its reason.
 */
import { spawnSync } from "node:child_process";
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { checkout } from "../support/fault-tree.ts";
import { startTestNode, type TestNode } from "../support/node.ts";
import { readPrintedCommands, type PrintedCommand } from "../support/printed-commands.ts";

/** By page and beginning. */
const notRun: readonly (readonly [page: string, start: string, why: string])[] = [
  ["README.md", "npm ", "installs and starts the checkout that these tests run in"],
  ["README.md", "blanket node", "stays; test/faults/cluster-readme.test.ts runs it as printed"],
  ["README.md", "blanket token |", "the same"],
  ["README.md", "curl ", "test/e2e/readme.test.ts runs the quick start and looks at its answers"],
  ["README.md", "blanket ps -q |", "the same"],
  ["README.md", "blanket worker", "the same"],
  ["docs/cli.md", "", "examples of commands: test/unit/cli/command-table.test.ts has them parsed"],
  ["docs/contributing.md", "npm ", "installs and tests the checkout that these tests run in"],
  ["docs/external-workers.md", "python3 ", "stays; test/e2e/external-worker.test.ts starts it"],
  ["docs/migration.md", "blanket node", "stays, at a port that may be taken"],
  ["docs/migration.md", "curl ", "wants a node of the original, and jq"],
  ["docs/install.md", "npm ", "test/heavy/package.test.ts packs and installs"],
  ["docs/install.md", "useradd", "changes the machine"],
  ["docs/install.md", "systemctl", "changes the machine"],
  ["docs/install.md", "journalctl", "wants systemd"],
  ["docs/install.md", "podman", "wants an engine for containers"],
  ["docs/clusters.md", "rabbit$", "several machines; test/faults/cluster-quick-start.test.ts"],
  ["docs/clusters.md", "otter$", "the same"],
  ["docs/clusters.md", "badger$", "the same"],
  ["docs/security.md", "other$", "another machine; test/e2e/access.test.ts asks from outside"],
  ["docs/backup.md", "blanket node", "stays; test/e2e/node-restore.test.ts and others start so"],
  ["docs/backup.md", "rm -r blanket/", "test/e2e/node-restore.test.ts restores a node"],
  ["docs/clusters.md", "blanket node", "runs until it is stopped"],
  ["docs/security.md", "rabbit$", "needs certificates"],
  ["docs/rest.md", "curl -H", "another machine; test/e2e/access.test.ts asks from outside"],
  [
    "docs/rest.md",
    "curl -N 'localhost:8773/events",
    "never ends; test/contract/http/events.test.ts",
  ],
  ["docs/simulation.md", "npm ", "takes minutes; test/sim runs the same program"],
];

const isListed = ({ page, line }: PrintedCommand) =>
  notRun.some(([where, start]) => where === page && line.startsWith(start));
const commands = readPrintedCommands();
const runnable = commands.filter((command) => !isListed(command));

/** A type for any worker: the shipped ones want tags. */
const plainType = 'command = "true"\n';

let place: string;
let node: TestNode;
/** Tasks that stand for the printed ones. */
let ids: Readonly<Record<"ended" | "editable" | "external", string>>;

beforeAll(async () => {
  place = mkdtempSync(join(tmpdir(), "blanket-printed-"));
  for (const folder of ["bin", "types", "backup"]) mkdirSync(join(place, folder));
  for (const name of ["blanket.json", "logo.png", "new.csv"]) writeFileSync(join(place, name), "1");
  writeFileSync(join(place, "data.json"), '{"type": "python_hello"}');
  writeFileSync(join(place, ".curlrc"), "fail\n");
  writeFileSync(join(place, "bin/convert"), '#!/bin/sh\necho "$@"\n');
  chmodSync(join(place, "bin/convert"), 0o755);
  const [, thumbnail = ""] = /```toml\n(.*?)```/s.exec(pageText("docs/task-types.md")) ?? [];
  writeFileSync(join(place, "types/thumbnail.toml"), thumbnail);
  writeFileSync(join(place, "types/plain.toml"), plainType);
  node = await startTestNode({
    args: ["--name", "rabbit", "--types", join(place, "types")],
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

afterAll(async () => {
  await node.dispose();
  rmSync(place, { recursive: true, force: true });
});

function pageText(page: string): string {
  return readFileSync(join(checkout, page), "utf8");
}

function path(): string {
  return `${join(checkout, "bin")}:${join(place, "bin")}:${process.env["PATH"]}`;
}

function taskFor({ page, line }: PrintedCommand): string {
  if (page === "docs/external-workers.md") return ids.external;
  return line.includes("-X PATCH") ? ids.editable : ids.ended;
}

test("the list has no command that is printed no more", () => {
  const unused = notRun.filter(
    ([where, start]) =>
      !commands.some(({ page, line }) => page === where && line.startsWith(start)),
  );
  expect(unused).toEqual([]);
});

test.each(runnable)("$page: $line", (command) => {
  const line = command.line
    .replaceAll(/(localhost:|127\.0\.0\.1:|-p )87[78]3/g, `$1${node.port}`)
    .replaceAll(/\b0e4f(?:61d2)?\b/g, taskFor(command));
  const { status, stdout, stderr } = spawnSync("bash", ["-o", "pipefail", "-c", line], {
    cwd: place,
    env: { ...process.env, PATH: path(), CURL_HOME: place, BLANKET_URL: node.url },
    encoding: "utf8",
  });
  expect({ status, said: status === 0 ? "" : stdout + stderr }).toEqual({ status: 0, said: "" });
});
