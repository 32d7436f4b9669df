// Puts what a job script asks for below the fields of its submission. @see docs/job-scripts.md

import { ignoresDirectives, jobScriptVariable } from "../driver/batch.ts";
import { BlanketError } from "../errors.ts";
import { inlineItems, parseRanges } from "../group/inline-items.ts";
import { exceedsBytes, hasControlCharacter } from "../input/text.ts";
import { limits } from "../limits.ts";
import { anyDirectoryId, directoryIdVariable } from "../placement/local-directory.ts";
import { amountOf, millicoresPerCpu } from "../resources/resources.ts";
import type { Submission } from "../spec/submission.ts";
import { prefixOf } from "../task-type/directives.ts";
import type { Environment } from "../task-type/environment.ts";
import { maskValue } from "../task-type/mask.ts";
import { withoutUndefined } from "../without-undefined.ts";
import { assertRunsAlone } from "./commands.ts";
import { assertLayoutChosen, isParallel, layoutOf, resourceNames, resourcesOf } from "./layout.ts";
import { type JobScript, type PlacedOption, refusedLine, requested } from "./read.ts";
import { knownVariables, rangeFacts, submittedVariables } from "./variables.ts";

type Given = Omit<Submission, "files">;

export interface AppliedScript {
  readonly submission: Given;
  /** Name the lines that are not followed. */
  readonly warnings: readonly string[];
}

/**
 * An amount of 0 in `given.resources` only overrides the script.
 * @throws FIELD_INVALID if the job would not do what its script says
 */
export function withJobScript(given: Given, script: JobScript): AppliedScript {
  const passed = script.options.filter((option) => isPassed(given, script, option));
  const kept = script.options.filter((option) => !passed.includes(option));
  for (const option of kept) assertNotRefused(given, option);
  assertLayoutChosen({ options: kept }, given);
  const layout = layoutOf({ options: kept }, given.gang);
  const seconds = requested(script, "seconds");
  // The driver's own requests are for a job of one task.
  const followed = isParallel(script) ? { options: kept } : script;
  const { resources: _resources, ...others } = given;
  const fields = {
    ...others,
    ...withoutUndefined({
      name: given.name ?? nameOf(script),
      timeoutMs: given.timeoutMs ?? (seconds === undefined ? undefined : seconds * 1_000),
      resources: resourcesOf(followed, layout, given.resources),
      array: arrayOf(given, script),
      driverOptions: driverOptionsOf(given, script, passed),
    }),
  };
  const environment = { ...variablesOf(fields, script, kept), ...given.environment };
  if (given.driver !== script.system) {
    const known = knownVariables(script.system, fields);
    assertRunsAlone(script, [...known, ...Object.keys({ ...environment, ...given.secrets })]);
  }
  return { submission: { ...fields, environment }, warnings: warningsOf(given, script, kept) };
}

/**
 * For a task that has its options already, and `mark` as its `jobScriptVariable`. Nothing says
 * which of them came from the old directives.
 * @throws FIELD_INVALID
 */
export function assertSameDirectives(mark: string, script: JobScript): void {
  if (mark === ignoresDirectives || mark === markOf(script)) return;
  const message = `the script's ${prefixOf[script.system]} lines have changed, but only a new task reads them; submit the script again, or restore those lines and pass flags such as --timeout.`;
  throw new BlanketError("FIELD_INVALID", message, { field: "jobScript" });
}

/** The value of `jobScriptVariable`. It changes with the directives (FNV-1a). */
export function markOf({ system, options }: JobScript): string {
  // The sum must not confirm a guess at a hidden value.
  const parts = options.map(({ request, words }) =>
    request?.variables && !request.nodes
      ? Object.entries(request.variables).map(([name, value]) => [name, maskValue(name, value)])
      : words,
  );
  let sum = 0x81_1c_9d_c5;
  for (const byte of new TextEncoder().encode(JSON.stringify(parts)))
    sum = Math.imul(sum ^ byte, 0x01_00_01_93);
  return `${system}:${(sum >>> 0).toString(16)}`;
}

/** Whether the system's own driver gets the option as it is. */
function isPassed(given: Given, script: JobScript, option: PlacedOption): boolean {
  const { request = {}, passedAs, words } = option;
  // The driver splits its options at spaces.
  if (given.driver !== script.system || words.some((word) => /\s/.test(word))) return false;
  const asked = resourceNames.filter((name) => request[name] !== undefined);
  if (asked.some((name) => given.resources?.[name] !== undefined)) return false;
  const isOfLayout = asked.length > 0 || (request.nodes ?? request.tasks) !== undefined;
  return passedAs !== undefined || (isOfLayout && isParallel(script));
}

/** The directory of `--here` is no choice of the user's. */
function isReplaced(given: Given, { refusal, request }: PlacedOption): boolean {
  if (refusal?.unless === "gpus") return given.resources?.["gpus"] !== undefined;
  if (refusal?.unless === undefined || given[refusal.unless] === undefined) return false;
  const { here, sealedEnvironment: sealed, cwd } = given;
  const isCallers = here === true || (sealed && sealed[directoryIdVariable] !== anyDirectoryId);
  return refusal.unless !== "cwd" || !isCallers || cwd === request?.directory?.replace(/\/$/, "");
}

function assertNotRefused(given: Given, option: PlacedOption): void {
  const { line, words, refusal } = option;
  if (refusal === undefined || isReplaced(given, option)) return;
  const shown = words.join(" ").slice(0, limits.valueCharactersMax);
  throw refusedLine(line, `has ${shown}, which ${refusal.advice}`);
}

function nameOf(script: JobScript): string | undefined {
  const name = requested(script, "name")?.trim();
  if (!name) return undefined;
  const isValid = !exceedsBytes(name, limits.nameBytesMax) && !hasControlCharacter(name);
  if (isValid && name !== "last" && name !== "all") return name;
  const { line = 0 } = script.options.findLast(({ request }) => request?.name) ?? {};
  throw refusedLine(line, "has a name that no task can have; pass --name");
}

/** Other items replace the script's range, but keep its limit if that has a line of its own. */
function arrayOf({ array, gang }: Given, script: JobScript): Given["array"] {
  const option = script.options.findLast(({ request }) => request?.range !== undefined);
  const limit = script.options.findLast(
    (one) => one.request?.maxParallel && (array === undefined || one !== option),
  );
  const maxParallel = limit && Math.min(limit.request?.maxParallel ?? 0, limits.arrayItemsMax);
  if (array !== undefined) return { ...(maxParallel && { maxParallel }), ...array };
  if (option?.request?.range === undefined) return undefined;
  if (gang !== undefined)
    throw refusedLine(option.line, "asks for an array, which cannot be a gang; remove one of them");
  const items = { kind: "range", ranges: parseRanges(option.request.range) } as const;
  // This refuses an array that is too large.
  inlineItems(items);
  return { items, ...(maxParallel && { maxParallel }) };
}

/** The last use of an option counts, so the submission's own come last. */
function driverOptionsOf(given: Given, { system }: JobScript, passed: readonly PlacedOption[]) {
  if (passed.length === 0) return undefined;
  const valueOf = (kind: string) => passed.find(({ passedAs }) => passedAs === kind)?.value;
  const words = passed.flatMap(({ passedAs = "words", words: own }) =>
    passedAs === "words" ? own : [],
  );
  const options = [...words, given.driverOptions?.["options"] ?? []].flat().join(" ");
  return withoutUndefined({
    [system === "slurm" ? "partition" : "queue"]: valueOf("queue"),
    account: valueOf("account"),
    ...given.driverOptions,
    options: options || undefined,
  });
}

function variablesOf(fields: Given, script: JobScript, kept: readonly PlacedOption[]) {
  const items = fields.array?.items;
  const { nodes, tasksPerNode } = layoutOf({ options: kept }, fields.gang);
  const hasTasks = requested({ options: kept }, "tasks") !== undefined;
  const cpus = amountOf(fields.resources, "cpus") / millicoresPerCpu;
  const variables = kept.flatMap(({ request }) => Object.entries(request?.variables ?? {}));
  const ofScript: Environment = Object.fromEntries(variables);
  const cpusPer = (processes: number) => Math.max(1, Math.floor(cpus / processes));
  // Otherwise each of MPI's processes would start a thread for every CPU of the task.
  const ranks = script.system === "slurm" ? tasksPerNode : Number(ofScript["PBS_NP"] ?? cpus);
  const hasRanks = ranks > 1 && /^[^#\n]*\bmpi(?:run|exec)\b/m.test(script.text);
  return {
    ...(hasRanks && { OMP_NUM_THREADS: String(cpusPer(ranks)) }),
    ...submittedVariables(script.system, {
      name: fields.name ?? "job",
      tasks: hasTasks ? nodes * tasksPerNode : undefined,
      tasksPerNode: hasTasks ? tasksPerNode : undefined,
      cpusPerTask: tasksPerNode > 1 ? cpusPer(tasksPerNode) : undefined,
      ...rangeFacts(items?.kind === "range" ? items.ranges : undefined),
    }),
    ...ofScript,
    [jobScriptVariable]: markOf(script),
  };
}

function warningsOf(given: Given, script: JobScript, kept: readonly PlacedOption[]) {
  const { system, ignoredLines } = script;
  const sent = { ...given.sealedEnvironment, ...given.environment, ...given.secrets };
  const unsent = kept
    .flatMap(({ request }) => request?.copied ?? [])
    .filter((name) => !given.here && !Object.hasOwn(sent, name));
  const parts = [
    ...kept.flatMap(({ ofSite }) => ofSite?.slice(0, 2 * limits.valueCharactersMax) ?? []),
    ...unsent.map((name) => `the export of ${name} (pass -e ${name})`),
  ];
  const prefix = prefixOf[system];
  const lines = `${ignoredLines.length === 1 ? "line" : "lines"} ${ignoredLines.join(", ")}`;
  const why = "an indent or an earlier command makes it a comment";
  return [
    ...(parts.length > 0 ? [`${prefix} options that are not followed: ${parts.join(", ")}`] : []),
    ...(ignoredLines.length > 0 ? [`${prefix} in ${lines} is not followed, because ${why}`] : []),
  ];
}
