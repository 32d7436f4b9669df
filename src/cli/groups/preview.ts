import type { Client } from "../../client/client.ts";
import type { NewTask } from "../../client/submit.ts";
import type { StepPreview, SubmissionPreview } from "../../core/group/view.ts";
import { counted } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { asJson, checkReportFlags, withItems, withLastResolved } from "../actions/submit.ts";
import { type UploadFlags, withUploads } from "../actions/with-uploads.ts";
import { renderTable } from "../present/table.ts";
import { readScreen } from "../terminal/screen.ts";
import { print, say, sayWarnings } from "../terminal/terminal.ts";
import type { GroupFlags } from "./flags.ts";

type Flags = Parameters<typeof checkReportFlags>[0] & UploadFlags & GroupFlags;

/** `submit --dry-run`. */
export async function previewAndReport(
  client: Client,
  given: NewTask,
  flags: Flags,
): Promise<void> {
  await checkReportFlags(flags);
  const task = await withLastResolved(client, given);
  const preview = await withItems(client, task, flags, (whole, extra) =>
    withUploads(flags, (files, options) => client.previewSubmission(whole, files, options), extra),
  );
  if (flags.json) return print(asJson(preview));
  const { steps, warnings } = preview;
  const [first] = steps;
  const isWorkflow = first?.name !== "";
  await print(isWorkflow ? stepTable(steps, task.type) : taskLines(preview, first, task));
  const problems = steps.flatMap(({ name, problem }) =>
    problem === null ? [] : `the step ${name} would fail: ${problem.replace(/\.$/, "")}`,
  );
  sayWarnings([...warnings, ...problems]);
  const size = isWorkflow ? counted(steps.length, "step") : counted(first.count ?? 0, "task");
  say(`would run ${size} of ${task.type}; nothing was submitted`);
}

function taskLines(preview: SubmissionPreview, step: StepPreview, task: NewTask): string {
  const command = task.jobScript ? String(task.environment?.["DEFAULT_COMMAND"]) : preview.command;
  const items = itemsText(step);
  const lines = [...(command?.trimEnd().split("\n") ?? []), ...(items ? [`items: ${items}`] : [])];
  return lines.map((line) => `${harmless(line)}\n`).join("");
}

function stepTable(steps: readonly StepPreview[], workflow: string): string {
  const rows = steps.map((step) => {
    const notes = [
      step.type !== workflow && `runs ${step.type}`,
      step.needs.length > 0 && `needs ${step.needs.join(", ")}`,
      step.if !== "success" && `if ${step.if}`,
      step.onlyIf !== null && `only if ${step.onlyIf}`,
    ];
    const count = String(step.count ?? "?");
    return [step.name, count, notes.filter(Boolean).join("; ") || "-", itemsText(step) || "-"];
  });
  return renderTable(["STEP", "TASKS", "NOTES", "ITEMS"], rows, readScreen(process.env));
}

function itemsText({ count, items, problem }: StepPreview): string {
  if (count === null) return problem === null ? "known during the run" : "";
  const more = items.length > 0 && count > items.length ? ` and ${count - items.length} more` : "";
  return items.join(", ") + more;
}
