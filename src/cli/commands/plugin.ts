import { string } from "@oclif/core/args";

import { parseDuration } from "../../core/duration.ts";
import { pluginDefaults, pluginKinds } from "../../core/plugin/plugin.ts";
import type { Candidate, CheckResult } from "../../plugins/conformance/conformance.ts";
import { harmless } from "../../present/harmless.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { jsonFlag, type FlagTable, type GivenFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { usage } from "../flags/read-flag.ts";
import { print } from "../terminal/terminal.ts";

const pluginFlags = {
  option: {
    kind: "texts",
    value: "KEY=VALUE",
    summary: "An option for the plug-in. A value that is valid JSON is parsed as JSON.",
  },
  timeout: {
    kind: "text",
    value: "DURATION",
    summary: "How long to wait for each answer or notification.",
    fallback: "30s",
  },
  ...jsonFlag,
} as const satisfies FlagTable;

export class Plugin extends Command {
  static override summary = "Check that a plug-in follows the protocol.";
  static override description = [
    "Starts COMMAND as a plug-in of the kind driver, queue or store, once or more for each check, and prints a line for each. Exits with code 1 if a check fails. It needs no node.",
    "The plug-in gets this shell's environment and a temporary directory. The checks do real work through it, so point it at a system that is not in production. See docs/plugins.md.",
  ].join("\n\n");
  static override usage = "plugin test KIND -- COMMAND…";
  static override examples = [
    "blanket plugin test driver --option url=http://127.0.0.1:8780 -- python3 http_driver.py",
  ];
  static override args = {
    test: string({
      multiple: true,
      ignoreStdin: true,
      description: "test, the kind, and the plug-in's command after --.",
    }),
  };
  static override flags = oclifFlags(pluginFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Plugin);
    const candidate = readCandidate(args.test ?? [], flags);
    const { testPlugin } = await import("../../plugins/conformance/conformance.ts");
    const results: CheckResult[] = [];
    for await (const each of testPlugin(candidate)) {
      results.push(each);
      if (!flags.json) await print(lineOf(each));
    }
    const count = (wanted: CheckResult["result"]) =>
      results.filter(({ result }) => result === wanted).length;
    const total = `${count("ok")} passed, ${count("failed")} failed, ${count("skipped")} skipped\n`;
    await print(flags.json ? asJson(results) : total);
    if (count("failed") > 0) process.exitCode = 1;
  }
}

function lineOf({ check, result, detail }: CheckResult): string {
  const text = detail === undefined ? check : `${check}: ${harmless(detail)}`;
  return `${(result === "failed" ? "FAILED" : result).padEnd(9)}${text}\n`;
}

function readCandidate(
  [action, word, ...command]: readonly string[],
  flags: GivenFlags<typeof pluginFlags>,
): Candidate {
  const kind = pluginKinds.find((each) => each === word);
  if (action !== "test" || kind === undefined || !command[0]) {
    throw usage("use `blanket plugin test KIND -- COMMAND`; KIND is driver, queue or store.");
  }
  const timeoutMs = parseDuration(flags.timeout ?? pluginDefaults.timeoutMs / 1_000) ?? 0;
  if (timeoutMs < 100 || timeoutMs > 3_600_000) {
    throw usage("--timeout must be a duration from 100ms to 1h, such as 30s.");
  }
  return {
    name: "tested",
    kind,
    command,
    workingDirectory: process.cwd(),
    options: Object.fromEntries((flags.option ?? []).map(readOption)),
    environment: process.env as Record<string, string>,
    timeoutMs,
  };
}

function readOption(text: string): readonly [string, unknown] {
  const [, key, value] = /^([^=]+)=(.*)$/s.exec(text) ?? [];
  if (key === undefined || value === undefined) throw usage("--option must be KEY=VALUE.");
  try {
    return [key, JSON.parse(value)];
  } catch {
    return [key, value];
  }
}
