import {
  MinimalReporter,
  type TestCase,
  type TestModule,
  type TestSpecification,
  type TestSuite,
} from "vitest/node";

import { leafProcesses } from "./stall-report.ts";

/** Keeps a reason on one line. */
const filesNamedMax = 3;
/** Less than any timeout of a step, whose end leaves no report. */
const stalledAfterMs = Number(process.env["BLANKET_STALLED_AFTER_MS"] ?? 200_000);

/**
 * Prints a line for each suite as it ends, failures in full, and why tests were skipped. Tests that
 * a filter leaves out are not counted. For every test's name, use `--reporter verbose`.
 */
export default class SummaryReporter extends MinimalReporter {
  /** By suite: how many files it has, and those that have ended. */
  readonly #suites = new Map<string, { readonly files: number; readonly ended: TestModule[] }>();
  /** The files that have begun and not ended, each with its latest test. */
  readonly #running = new Map<string, string>();
  readonly #stalled = setInterval(() => this.#reportStall(), stalledAfterMs).unref();

  override onTestModuleQueued(file: TestModule): void {
    this.#running.set(file.relativeModuleId, "before its first test");
  }

  override onTestCaseReady(test: TestCase): void {
    this.#running.set(test.module.relativeModuleId, `in "${test.fullName}"`);
  }

  #reportStall(): void {
    this.log(`No test has ended in the last ${stalledAfterMs / 1_000} s.`);
    for (const [file, where] of this.#running) this.log(`  ${file}, ${where}`);
    for (const line of leafProcesses()) this.log(`  process ${line}`);
  }

  override onTestRunStart(files: readonly TestSpecification[]): void {
    super.onTestRunStart(files);
    for (const [name, own] of Map.groupBy(files, ({ project }) => project.name)) {
      this.#suites.set(name, { files: own.length, ended: [] });
    }
  }

  /** The full report comes at the end, which can be an hour later. */
  override onTestCaseResult(test: TestCase): void {
    super.onTestCaseResult(test);
    this.#stalled.refresh();
    this.#running.set(test.module.relativeModuleId, `after "${test.fullName}"`);
    const { state, errors } = test.result();
    if (state !== "failed") return;
    const [cause] = errors[0]?.message.split("\n") ?? [];
    this.log(`failed: ${test.module.relativeModuleId} > ${test.fullName}: ${cause}`);
  }

  override onTestModuleEnd(file: TestModule): void {
    super.onTestModuleEnd(file);
    this.#running.delete(file.relativeModuleId);
    const suite = this.#suites.get(file.project.name);
    if (suite === undefined || suite.ended.push(file) < suite.files) return;
    this.log(`${file.project.name.padEnd(14)}${counts(suite.ended)}`);
  }

  override reportTestSummary(): void {
    const files = this.ctx.state.getTestModules();
    const skipped = testsOf(files).filter((test) => skipReason(test) !== undefined);
    if (skipped.length > 0) this.log("\nSkipped:");
    for (const [reason, tests] of Map.groupBy(skipped, skipReason)) {
      const names = [...new Set(tests.map(({ module }) => module.relativeModuleId))].toSorted();
      const more = names.length > filesNamedMax ? ` and ${names.length - filesNamedMax} more` : "";
      this.log(
        `  ${reason}: ${tests.length} in ${names.slice(0, filesNamedMax).join(", ")}${more}`,
      );
    }
    const errors = this.ctx.state.getUnhandledErrors().length;
    const unhandled = errors > 0 ? `, ${errors} unhandled errors` : "";
    const seconds = Math.round((this.end - this.start) / 1_000);
    this.log(`\n${counts(files)}${unhandled} in ${seconds} s`);
  }
}

function testsOf(files: readonly TestModule[]): readonly TestCase[] {
  return files.flatMap(({ children }) => [...children.allTests()]);
}

/** A file that does not load, or a `beforeAll` or `afterAll` that throws, is one failure. */
function counts(files: readonly TestModule[]): string {
  const tests = testsOf(files);
  const inState = (state: string) => tests.filter((test) => test.result().state === state).length;
  const broken = files
    .flatMap((file) => [file, ...file.children.allSuites()])
    .filter((suite) => suite.errors().length > 0).length;
  const skipped = tests.filter((test) => skipReason(test) !== undefined).length;
  const ran = `${inState("passed")} passed, ${inState("failed") + broken} failed`;
  return skipped === 0 ? ran : `${ran}, ${skipped} skipped`;
}

/** The reason given to a function of needs.ts. */
function skipReason(test: TestCase): string | undefined {
  const [filter] = test.project.config.tagsFilter ?? [];
  if (filter === (test.tags.includes("smoke") ? "!smoke" : "smoke")) return undefined;
  const result = test.result();
  return (result.state === "skipped" ? result.note : undefined) ?? inheritedReason(test.parent);
}

function inheritedReason(suite: TestSuite | TestModule): string | undefined {
  const own = suite.meta().skipReason;
  return own ?? (suite.type === "suite" ? inheritedReason(suite.parent) : undefined);
}
