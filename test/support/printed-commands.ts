/**
 * Reads the commands that the README and docs/ print, and runs them as a reader would type them.
 * An indented line is a command, and so is a whole `sh` fence. Other fences are files or output.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { expect } from "vitest";

import type { Started } from "./cli.ts";
import { checkout } from "./fault-tree.ts";

export interface PrintedCommand {
  /** Relative to the checkout. */
  readonly page: string;
  /** The nearest heading above the command. */
  readonly section: string;
  /** The host name in the prompt, if the page prints one, as in `otter$ blanket node`. */
  readonly machine: string | undefined;
  readonly line: string;
}

/** Selects the commands that match every given field. `start` is a prefix of the command. */
export interface Selection {
  readonly page?: string;
  readonly section?: string;
  readonly start?: string;
}

export const quickStart = { page: "docs/migration.md", section: "The original quick start" };

const inNamespaces = "test/faults/cluster-readme.test.ts runs it on hosts of its own";
const aboutRun = "needs a run that waits for approval; see test/e2e/cluster-pipelines.test.ts";
const remote = "needs another machine; see test/e2e/access.test.ts";

/** Commands that the page-by-page run in test/e2e/printed-commands.test.ts skips, and why. */
export const exceptions: readonly (Selection & { readonly why: string })[] = [
  { start: "npm ", why: "installs, tests or measures the checkout that the tests run in" },
  { start: ".ci/run ", why: "runs these tests" },
  { page: "README.md", start: "bin/blanket token |", why: inNamespaces },
  { page: "README.md", start: "blanket run -t node:otter", why: inNamespaces },
  { page: "docs/agents.md", why: "has calls over MCP; see test/e2e/agents/guide.test.ts" },
  { page: "docs/backup.md", section: "Restore a cluster", why: "see cluster-backup.test.ts" },
  { page: "docs/backup.md", section: "Restore a data directory", why: "see node-restore.test.ts" },
  { page: "docs/batches.md", why: "needs three nodes; see test/e2e/batch-guide.test.ts" },
  { page: "docs/cli.md", why: "test/unit/cli/command-table.test.ts parses every example" },
  { page: "docs/clusters.md", section: "Create a cluster", why: inNamespaces },
  { page: "docs/connecting.md", why: "see cluster-failover.test.ts and ssh-address.test.ts" },
  { page: "docs/external-workers.md", start: "python3 ", why: "see external-worker.test.ts" },
  { page: "docs/git.md", why: "takes over every schedule; see test/e2e/cli/apply.test.ts" },
  { page: "docs/gpus.md", why: "needs two nodes with cards; see test/e2e/web/lab.test.ts" },
  { page: "docs/home.md", why: "starts its own node; see test/e2e/home.test.ts" },
  { page: "docs/install.md", section: "From an archive", why: "see test/heavy/release.test.ts" },
  { page: "docs/install.md", section: "As a systemd service", why: "changes the machine" },
  { page: "docs/install.md", section: "In a container", why: "see test/systems/image.test.ts" },
  { page: "docs/how-to.md", start: "blanket run -t node:otter", why: "needs a second node" },
  { page: "docs/how-to.md", section: "Start a node at boot", why: "changes the machine" },
  { page: "docs/migration.md", start: "blanket node", why: "runs until it is stopped" },
  { page: "docs/migration.md", section: "Steps", start: "curl ", why: "needs the original server" },
  { ...quickStart, why: "has its own test, which also checks the responses" },
  { page: "docs/python.md", why: "see test/python/test_docs.py" },
  { page: "docs/rest.md", start: "curl -H", why: remote },
  { page: "docs/rest.md", start: "curl -N 'localhost:8773/events", why: "never ends" },
  { page: "docs/security.md", section: "Access tokens", why: remote },
  { page: "docs/train.md", why: "needs PyTorch; see test/training/guide.test.ts" },
  { page: "docs/tutorial.md", why: "starts its own nodes; see test/e2e/tutorial.test.ts" },
  { page: "docs/workflows.md", section: "Approvals", why: aboutRun },
];

export function matches(command: PrintedCommand, selection: Selection): boolean {
  const { page = command.page, section = command.section, start = "" } = selection;
  return command.page === page && command.section === section && command.line.startsWith(start);
}

/** The selected commands, in the order in which they are printed. */
export function printedCommands(selection: Selection = {}): readonly PrintedCommand[] {
  const pages = ["README.md", ...globSync("docs/*.md", { cwd: checkout }).toSorted()];
  return pages.flatMap(commandsOf).filter((command) => matches(command, selection));
}

export function pageText(page: string): string {
  return readFileSync(join(checkout, page), "utf8");
}

/** A fence, a heading, or an indented block. */
const blockPattern = /^```(\w*)\n([^]*?)^```$|^#+ (.+)$|(?<=\n\n)((?: {4}.+\n?)+)/gm;

function commandsOf(page: string): readonly PrintedCommand[] {
  const commands: PrintedCommand[] = [];
  let section = "";
  for (const [, language, fenced = "", heading, indented] of pageText(page).matchAll(
    blockPattern,
  )) {
    section = heading ?? section;
    const lines = language === "sh" ? [fenced] : (indented?.trim().split("\n") ?? []);
    for (const printed of lines) {
      const [prompt = "", machine] = /^ *(\w+)\$ /.exec(printed) ?? [];
      commands.push({ page, section, machine, line: printed.slice(prompt.length).trim() });
    }
  }
  return commands;
}

/** A shell that remembers `cd` and `export` from one command to the next. */
export interface Terminal {
  start(line: string): Started;
  /** Runs a command that must succeed, and returns its stdout. */
  run(line: string): Promise<string>;
}

export interface TerminalOptions {
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
  /** A program and its arguments that run bash on another host, such as `nsenter …`. */
  readonly enter?: readonly string[];
  /** Replaces the parts of a command that cannot stay as printed, such as a port. */
  readonly rewrite?: (line: string) => string;
}

export function openTerminal({ cwd, env, enter = [], rewrite }: TerminalOptions): Terminal {
  let state = "";

  function start(line: string): Started {
    // The original's quick start calls `python`, which many machines have only as `python3`.
    const script = `${state}\npython() { python3 "$@"; }\n${rewrite?.(line) ?? line}`;
    const [program, ...args] = [...enter, "bash", "-o", "pipefail", "-c", script];
    const child = spawn(program, args, { cwd, env, stdio: ["ignore", "pipe", "pipe"] });
    let [out, err] = ["", ""];
    child.stdout.setEncoding("utf8").on("data", (chunk: string) => (out += chunk));
    child.stderr.setEncoding("utf8").on("data", (chunk: string) => (err += chunk));
    const ended = once(child, "close").then(([code]) => ({
      code: code as number | null,
      out,
      err,
    }));
    return { child, ended, out: () => out };
  }

  async function run(line: string): Promise<string> {
    const changesState = /^(?:cd|export) /.test(line);
    const saveState = `\nstatus=$?; export -p; printf 'cd %q' "$PWD"; exit $status`;
    const { code, out, err } = await start(changesState ? line + saveState : line).ended;
    expect(code, `${line}\n${out}${err}`).toBe(0);
    if (!changesState) return out;
    state = out;
    return "";
  }

  return { start, run };
}
