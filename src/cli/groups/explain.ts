import type { Client } from "../../client/client.ts";
import { hasCode } from "../../client/failures.ts";
import { isAboutMember } from "../../client/follow/members.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import type { Why } from "../../core/placement/explanation.ts";
import type { StepCondition } from "../../core/spec/dependency.ts";
import { stepNamesOf, writtenGates, writtenNeeds } from "../../core/task-type/type-view.ts";
import type { DependencyView } from "../../core/task/group-view.ts";
import { isFinal } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { harmless } from "../../present/harmless.ts";
import { taskName } from "../../present/task-name.ts";
import { taskSentence } from "../present/sentence.ts";
import { shortId } from "../present/short-id.ts";
import type { ListScreen } from "../present/table.ts";
import { renderWhy, ifPaused } from "../present/why.ts";
import { fit } from "../present/width.ts";
import { resolveRun } from "../schedule/find.ts";
import { approvalNotices } from "./approvals.ts";
import { failureLines, itemViews, memberLabel, retryAdvice } from "./failures.ts";
import { tryLines } from "./gang.ts";
import { renderMermaid, renderStepTree, stepNodes } from "./steps.ts";

// The parts of `show` and `why` that need other tasks than the one that was asked for.

const labelColumnsMax = 40;

/** The text that follows a group's fields in `show`. A run's plan may be only on its voters. */
export async function describeGroup(
  client: Client,
  task: TaskView,
  screen: ListScreen,
): Promise<string> {
  return groupText(client, task, screen).catch((error: unknown) => {
    if (!isAboutMember(error)) throw error;
    const list = `To list its members: blanket ps --group ${shortId(task.id)}`;
    return `\nIts steps cannot be shown: ${harmless(error.message)}\n${list}\n`;
  });
}

async function groupText(client: Client, task: TaskView, screen: ListScreen): Promise<string> {
  const isWorkflow = task.group?.kind === "workflow";
  const tree = isWorkflow ? renderStepTree(await client.steps(task.id), screen) : "";
  const tries = (await tryLines(client, task)).map((line) => `${line}\n`).join("");
  const parts = [tree, tries, await approvalText(client, task), await failureText(client, task)];
  return parts.map((part) => (part === "" ? "" : `\n${part}`)).join("");
}

async function approvalText(client: Client, task: TaskView): Promise<string> {
  return (await approvalNotices(client, task)).map((notice) => `${notice}\n`).join("");
}

async function failureText(client: Client, task: TaskView): Promise<string> {
  const failures = (await failureLines(client, task)).map((line) => `  ${line}\n`).join("");
  const advice = retryAdvice(task);
  return (failures === "" ? "" : `Failures:\n${failures}`) + (advice ? `${advice}\n` : "");
}

/** Mermaid for a task, or for a workflow type if no task has that name. */
export async function graphOf(client: Client, word: string): Promise<string> {
  try {
    return await graphOfTask(client, await client.task(await resolveRun(client, word)));
  } catch (error) {
    if (!hasCode(error, "TASK_UNKNOWN")) throw error;
    const type = await client.taskType(word).catch(undefinedIf("TYPE_NOT_FOUND", "SCOPE_EXCEEDED"));
    if (type?.valid !== true || stepNamesOf(type).length === 0) throw error;
    const steps = Object.entries(type.steps as Readonly<Record<string, { if?: StepCondition }>>);
    return renderMermaid(
      stepNodes(
        steps.map(([name, step]) => ({
          name,
          label: [name, ...writtenGates(step)].join(", "),
          needs: writtenNeeds(step),
          if: step.if ?? "success",
        })),
      ),
    );
  }
}

/** The steps of a workflow run, or else a task and its dependencies. */
async function graphOfTask(client: Client, task: TaskView): Promise<string> {
  if (task.group?.kind === "workflow") return renderMermaid(stepNodes(await client.steps(task.id)));
  const { after } = task;
  if (after.length === 0) {
    throw new BlanketError(
      "COMMAND_INVALID",
      `${shortId(task.id)} has no steps or dependencies to draw; use --graph with a workflow run.`,
    );
  }
  const found = await dependenciesOf(client, [
    ...new Map(after.map((one) => [one.id, one])).values(),
  ]);
  return renderMermaid([
    ...found.map(({ id, name, view }) => ({
      name: id,
      label: label(id, name),
      state: view?.state,
      needs: [],
    })),
    {
      name: task.id,
      label: label(task.id, taskName(task)),
      state: task.state,
      needs: after.map(({ id, on }) => ({ name: id, on })),
    },
  ]);
}

function label(id: string, name: string): string {
  return `${shortId(id)} ${fit(name, labelColumnsMax)}`;
}

/** `view` is undefined for a task that has been removed, or that the token may not read. */
function dependenciesOf(client: Client, after: readonly DependencyView[]) {
  const ifUnknown = undefinedIf("TASK_UNKNOWN");
  return Promise.all(
    after.map(async (one) => ({ ...one, view: await client.task(one.id).catch(ifUnknown) })),
  );
}

const conditionWords = { success: "succeed", always: "end", failure: "fail" } as const;

/** The text of `why` for a BLOCKED task or a group. `outer` is the outermost group known. */
export async function explainWait(
  client: Client,
  why: Why,
  screen: ListScreen,
  outer = why.task.parent,
): Promise<string> {
  const { task } = why;
  const sentence = `${taskSentence(task, screen.now)}\n`;
  if (task.private) return sentence;
  if (task.state === "BLOCKED") {
    const found = await dependenciesOf(
      client,
      task.after.filter(({ ended }) => !ended),
    );
    const lines = found.map(({ id, name, on, view }) => {
      const state = view ? taskSentence(view, screen.now) : `${shortId(id)} is not on this node`;
      return `  ${harmless(name)} must ${conditionWords[on]}: ${state}\n`;
    });
    return sentence + lines.join("");
  }
  if (isFinal(task.state)) return sentence + (await failureText(client, task));
  if (task.state === "HELD") return renderWhy(why, screen, outer);
  if (task.state === "PAUSED") return sentence + ifPaused({ ...task, parent: null });
  if (task.group?.gang && task.state === "WAITING" && task.group.waiting > 0)
    return renderWhy({ ...why, tagsToRun: null }, screen, outer);
  const approvals = await approvalText(client, task);
  return sentence + (approvals || (await explainMembers(client, why, screen, outer ?? task.id)));
}

/** The first member that is stuck, has room kept for it or waits. The others are usually alike. */
async function memberToExplain(
  client: Client,
  { task, keptRoom }: Why,
): Promise<TaskView | undefined> {
  for (const state of ["HELD", "WAITING", "SCHEDULED"] as const) {
    if (state === "WAITING" && keptRoom && keptRoom.task !== task.id)
      return client.task(keptRoom.task);
    const [member] = await client.tasks({ parent: task.id, states: [state], limit: 1 });
    if (member !== undefined) return member;
  }
  return undefined;
}

async function explainMembers(
  client: Client,
  ofGroup: Why,
  screen: ListScreen,
  outer: string,
): Promise<string> {
  const { task } = ofGroup;
  const member = await memberToExplain(client, ofGroup);
  if (member !== undefined) {
    // A member cannot be edited, so the advice to change its tags does not apply.
    const why = { ...(await client.why(member.id)), tagsToRun: null };
    const text = member.group
      ? await explainWait(client, why, screen, outer)
      : renderWhy(why, screen, outer);
    return `${member.step === null ? "Member" : "Step"} ${await waitingLabel(client, member)}: ${text}`;
  }
  const obstacle = task.group?.running === 0 && task.group.status?.obstacle;
  if (obstacle) return `  ${harmless(obstacle)}\n`;
  const { maxParallel = null, waiting = 0 } = task.group ?? {};
  return maxParallel === null || waiting === 0
    ? ""
    : `The others wait for their turn, because --max-parallel is ${maxParallel}.\n`;
}

/** A pack is named by the first item that waits with it. */
async function waitingLabel(client: Client, member: TaskView): Promise<string> {
  const items = await itemViews(client, member);
  return memberLabel(items?.find(({ state }) => state === member.state) ?? member);
}
