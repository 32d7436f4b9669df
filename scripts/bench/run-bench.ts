import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";

import { BadInput, type BenchContext, type Figure, verdict } from "./figure.ts";
import { describeMachine } from "./machine.ts";
import { markdownTable, plainTable, type BenchRun, type Measured } from "./table.ts";

/**
 * Measures the figures that the command line chooses, all unless it does, prints them as a table
 * and writes them as JSON to `bench-results/`. `--from` prints an earlier run.
 */
export async function runBench(figures: readonly Figure[]): Promise<void> {
  const flags = readFlags();
  const run =
    flags.from === undefined
      ? await measureAll(chosen(figures, flags.only), contextOf(flags))
      : readRun(flags.from);
  console.log(flags.markdown ? markdownTable(run) : plainTable(run));
  if (run.figures.some(hasFailed)) process.exitCode = 1;
}

function hasFailed({ error, rows }: Measured): boolean {
  return error !== undefined || rows.some((row) => row.isRequired && verdict(row) !== "met");
}

function readFlags() {
  try {
    return parseArgs({
      options: {
        quick: { type: "boolean", default: false },
        only: { type: "string", default: "" },
        markdown: { type: "boolean", default: false },
        plot: { type: "boolean", default: false },
        from: { type: "string" },
        against: { type: "string" },
        sizes: { type: "string" },
        trace: { type: "string" },
        cluster: { type: "string" },
        timeouts: { type: "boolean" },
      },
    }).values;
  } catch (error) {
    return exitWithUsage(error instanceof Error ? error.message : String(error));
  }
}

function exitWithUsage(message: string): never {
  process.stderr.write(`${message}\n`);
  process.exit(2);
}

function contextOf(flags: ReturnType<typeof readFlags>): BenchContext {
  const sizes = flags.sizes?.split(",").map(Number);
  if (sizes?.some((size) => !Number.isInteger(size) || size < 4) === true) {
    exitWithUsage(`--sizes must list whole numbers of at least 4, not "${flags.sizes}".`);
  }
  const against = flags.against === undefined ? undefined : resolve(flags.against);
  if (against !== undefined && !existsSync(join(against, "dist"))) {
    exitWithUsage(`--against: ${against} has no build. Run \`npm run build\` there.`);
  }
  const { trace, cluster, timeouts } = flags;
  if ((trace ?? cluster ?? timeouts) !== undefined && flags.only !== "trace") {
    exitWithUsage("--trace, --cluster and --timeouts need --only trace.");
  }
  return {
    quick: flags.quick,
    plot: flags.plot,
    against,
    sizes,
    trace,
    cluster,
    timeouts,
    say: (sentence) => void process.stderr.write(`  ${sentence}\n`),
  };
}

async function measureAll(figures: readonly Figure[], context: BenchContext): Promise<BenchRun> {
  const { quick } = context;
  const machine = describeMachine();
  const measured: Measured[] = [];
  for (const figure of figures) {
    process.stderr.write(`${figure.id}: ${figure.title}\n`);
    measured.push(await measureOne(figure, context));
  }
  const result = { at: new Date().toISOString(), quick, machine, figures: measured };
  mkdirSync("bench-results", { recursive: true });
  const file = join("bench-results", `${result.at.replaceAll(":", "-").slice(0, 19)}.json`);
  writeFileSync(file, `${JSON.stringify(result, null, 2)}\n`);
  process.stderr.write(`Results written to ${file}\n\n`);
  return result;
}

/** A figure that cannot be measured is reported in its place; the others are still measured. */
async function measureOne(
  { id, title, measure, lacking }: Figure,
  context: BenchContext,
): Promise<Measured> {
  const skipped = lacking?.();
  if (skipped !== undefined) return { id, title, rows: [], skipped: `not measured: ${skipped}` };
  try {
    return { id, title, rows: await measure(context) };
  } catch (error) {
    if (error instanceof BadInput) exitWithUsage(error.message);
    process.stderr.write(`${error instanceof Error ? error.stack : String(error)}\n`);
    return { id, title, rows: [], error: `not measured: ${String(error).split("\n")[0]}` };
  }
}

function chosen(figures: readonly Figure[], only: string): readonly Figure[] {
  if (only === "") return figures.filter(({ isOptIn }) => isOptIn !== true);
  const ids = only.split(",");
  const unknown = ids.filter((id) => !figures.some((figure) => figure.id === id));
  if (unknown.length > 0) {
    const known = figures.map(({ id }) => id).join(", ");
    exitWithUsage(`Unknown benchmark ${unknown.join(", ")}; choose from ${known}.`);
  }
  return figures.filter(({ id }) => ids.includes(id));
}

function readRun(file: string): BenchRun {
  return JSON.parse(readFileSync(file, "utf8"));
}
