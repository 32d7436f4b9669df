import type { Client } from "../../client/client.ts";
import { placeOf } from "../../client/follow/members.ts";
import { shellWord } from "../../core/shell-word.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { openApprovals } from "../../present/approvals.ts";
import { harmless } from "../../present/harmless.ts";
import { shortId } from "../present/short-id.ts";
import { say } from "../terminal/terminal.ts";

/** For each step that waits for approval: its question, and a line with the commands to answer. */
export async function approvalNotices(client: Client, run: TaskView): Promise<readonly string[]> {
  return (await openApprovals(client, run)).map(({ path, question }) => {
    const words = `${shortId(run.id)} ${harmless(shellWord(path))}`;
    const asks = harmless(`${path} waits for approval: ${question}`);
    return `${asks}\n  blanket approve ${words}, or blanket reject ${words}`;
  });
}

/** The path of the step of `run` with the newest answer, from the run `id` that contains it. */
export async function lastAnswered(client: Client, id: string, run: TaskView) {
  const last = (await client.steps(run.id))
    .flatMap(({ name, approval }) => (approval?.at ? { name, at: Date.parse(approval.at) } : []))
    .toSorted((a, b) => a.at - b.at)
    .at(-1);
  const places: string[] = [];
  let top = run;
  while (top.parent !== null && !top.id.startsWith(id)) {
    places.unshift(...placeOf(top));
    top = await client.task(top.parent);
  }
  return { path: last && [...places, last.name].join("/"), top };
}

/** Returns a function for each poll of a task, which prints every question once. Never rejects. */
export function createApprovalNotifier(client: Client, beforePrint?: () => void) {
  const said = new Set<string>();
  let lastReason: string | null = null;
  return async (task: TaskView): Promise<void> => {
    if (task.reason === lastReason) return;
    lastReason = task.reason;
    const notices = await approvalNotices(client, task).catch(() => {
      lastReason = null;
      return [];
    });
    for (const notice of notices.filter((one) => !said.has(one))) {
      said.add(notice);
      beforePrint?.();
      say(notice);
    }
  };
}
