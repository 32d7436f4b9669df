// The runner of a pack. The keeper starts it in the pack's directory, like any other command.
// @see docs/protocol.md#packs

import { openSync, readFileSync, unlinkSync } from "node:fs";

import { withRefusedWrite } from "../../core/data/refused-write.ts";
import { formsToMask, maskText } from "../../core/log/masker.ts";
import { resultFileName } from "../../core/output/result.ts";
import {
  type EndLine,
  type HeadLine,
  inStartOrder,
  type Manifest,
  type ManifestItem,
  reportName,
  shieldPrefix,
} from "../../core/pack/report.ts";
import { itemCodes } from "../../core/spec/pack.ts";
import { hiddenValues } from "../../core/task-type/hidden-values.ts";
import { nextAttempt } from "../../core/task/retry.ts";
import { type Confinement, confinementVariable } from "../limits/guard.ts";
import { createChildren } from "./children.ts";
import { createDirectories } from "./directories.ts";
import { createItemLimits } from "./item-limits.ts";
import { createItemLogs, writeAll } from "./item-logs.ts";
import { createItemRunner, type ItemEnd } from "./item-runner.ts";
import { loadKoffi } from "./load-koffi.ts";

interface Turn {
  readonly item: ManifestItem;
  readonly attempt: number;
  /** On the clock of `performance.now`. */
  readonly dueMs: number;
}

const codes = {
  success: itemCodes.succeeded,
  error: itemCodes.failed,
  timedout: itemCodes.timedOut,
  stopped: itemCodes.cancelled,
};

const [manifestName = ""] = process.argv.slice(2);
const manifest = JSON.parse(readFileSync(manifestName, "utf8")) as Manifest;
unlinkSync(manifestName);
const { [confinementVariable]: terms, ...shared } = packEnvironment();
const confinement: Confinement = terms ? JSON.parse(terms) : { limits: {}, cgroups: {} };
const secrets = manifest.masked.flatMap((name) => shared[name] || []).flatMap(formsToMask);
const ofItems = manifest.items.map(({ variables, text }) => ({ ...variables, BLANKET_ITEM: text }));
/** A result keeps the hidden values, because dependents need it as it is. */
const inOutput = [...secrets, ...hiddenValues(shared, ...ofItems).flatMap(formsToMask)];
const directories = createDirectories(process.cwd(), manifest, secrets);
const koffi = await loadKoffi();
const logs = createItemLogs(koffi, {
  secrets: inOutput,
  bytesMax: manifest.logBytesMax,
  slots: manifest.slots ?? 1,
  directory: process.cwd(),
  keepsEnd: manifest.data !== undefined,
});
const children = createChildren(koffi, shared, logs.pipes);
const runner = createItemRunner({ children, logs, guard: createItemLimits(confinement) }, manifest);
const report = openSync(reportName, "ax");
note(
  manifest.items.map(({ index, shownText, row, ...item }) => {
    const text = shownText ?? item.text;
    if (row) return [index, text, row];
    return text === String(index) ? index : [index, text];
  }),
);
const isSuccess = await runAll();
directories.close();
process.exit(isSuccess ? 0 : 1);

function packEnvironment(): Readonly<Record<string, string>> {
  // That one is for the runner's own Node.js.
  // oxlint-disable-next-line node/no-process-env -- This is the entry point of a program.
  const { LD_LIBRARY_PATH: _own, ...variables } = process.env;
  return Object.fromEntries(
    Object.entries(variables).map(([name, value = ""]) => [
      name.startsWith(shieldPrefix) ? name.slice(shieldPrefix.length) : name,
      value,
    ]),
  );
}

/** A failure ends the runner, because no item may start without its line. */
function note(line: HeadLine | number | EndLine): void {
  writeAll(report, Buffer.from(`${JSON.stringify(line)}\n`));
}

/** Other items run while one waits for its retry, unless its failure would reach the limit. */
async function runAll(): Promise<boolean> {
  const fresh = inStartOrder(manifest.items).map((item): Turn => ({ item, attempt: 1, dueMs: 0 }));
  const retries: Turn[] = [];
  let failures = 0;
  for (;;) {
    const isDue = (retries[0]?.dueMs ?? Infinity) <= performance.now();
    const mayStart = !isDue && failures + retries.length < manifest.failuresMax;
    const turn = (mayStart ? fresh.shift() : undefined) ?? retries.shift();
    if (turn === undefined) return failures === 0;
    if (turn.attempt > 1) await runner.sleepUntil(turn.dueMs);
    if (runner.isStopping()) return false;
    const { end, next } = await runNoted(turn);
    if (end.kind === "success") continue;
    if (next === undefined) failures += 1;
    else {
      retries.push({ ...turn, attempt: turn.attempt + 1, dueMs: performance.now() + next.delayMs });
      retries.sort((a, b) => a.dueMs - b.dueMs);
    }
  }
}

async function runNoted(turn: Turn) {
  const startMs = performance.now();
  note(turn.item.offset);
  const end = await runItem(turn).catch((error: Error): ItemEnd => {
    return { kind: "error", reason: error.message, cause: "start-failed" };
  });
  const next = nextAttempt(manifest.retry, turn.attempt, { ...end, at: 0 }, Math.random());
  const { kind, ...details } = { ...end, ...(next && { willRetry: true as const }) };
  const durationUs = Math.ceil(1_000 * (performance.now() - startMs));
  const { stdout, stderr, cuts } = logs.endItem();
  const line = [codes[kind], durationUs, stdout, stderr] as const;
  // It may quote the program, its PATH or the names of its processes.
  const reason = end.reason && maskText(end.reason, inOutput);
  if (kind === "success" && !end.result && !reason && !cuts) note(line);
  else note([...line, { ...details, ...(reason && { reason }), ...(cuts && { cuts }) }]);
  return { end, next };
}

async function runItem({ item, attempt }: Turn): Promise<ItemEnd> {
  if (item.problem !== undefined)
    return { kind: "error", reason: item.problem, cause: "start-failed" };
  const directory = directories.open(item.index, attempt);
  const environment = {
    ...item.variables,
    BLANKET_ITEM: item.text,
    BLANKET_INDEX: String(item.index),
    BLANKET_ATTEMPT: String(attempt),
    BLANKET_OUTPUT: `${directory}/${resultFileName}`,
    BLANKET_APP_TASK_RESULTS_DIRECTORY: directory,
  };
  const end = await runner.run({ argv: item.argv ?? manifest.argv, environment, directory });
  return withDataNoted(await directories.collect(directory, end), directory);
}

function withDataNoted(end: ItemEnd, directory: string): ItemEnd {
  if (manifest.data === undefined) return end;
  const where = { places: manifest.data, directory };
  const { reason, cause } = withRefusedWrite({ ...end, at: 0 }, logs.stderrEnd(), where);
  return { ...end, ...(reason && { reason }), ...(cause && { cause }) };
}
