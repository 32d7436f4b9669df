// `--dry-run` for a job script: the options that its task would get.

import { bodyOf, type NewTask } from "../../client/submit.ts";
import { type ParsedSubmission, parseSubmission } from "../../contract/rest/submission.ts";
import { formatDuration } from "../../core/duration.ts";
import { inOrder, quantityText } from "../../core/resources/resources.ts";
import { harmless } from "../../present/harmless.ts";
import { say } from "../terminal/terminal.ts";

/** Reads the task as its node would. @throws FIELD_INVALID */
export function planJob(task: NewTask, each: string | undefined): ParsedSubmission {
  const items = each === undefined ? {} : { array: { ...task.array, each } };
  return parseSubmission(bodyOf({ ...task, ...items }));
}

export function sayOptions(job: ParsedSubmission): void {
  const { name, timeoutMs, resources = {}, driverOptions = {}, array } = job;
  const options = [
    ...(name === undefined ? [] : [["name", name]]),
    ...(timeoutMs ? [["timeout", formatDuration(timeoutMs)]] : []),
    ...inOrder(resources).map(([kind, amount]) => [kind, quantityText(kind, amount)]),
    ...(array?.maxParallel ? [["max-parallel", array.maxParallel]] : []),
    ...Object.entries(driverOptions),
  ];
  if (options.length > 0) say(harmless(`with ${options.map((pair) => pair.join(" ")).join(", ")}`));
}
