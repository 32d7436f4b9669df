import type { Client } from "../../client/client.ts";
import { hasCode } from "../../client/failures.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import { isTaskId, isTaskIdPrefix } from "../../core/ids.ts";
import type { ScheduleView } from "../../core/schedule/view.ts";
import { chosenOfName, resolveId, type Use } from "../actions/task-ids.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { shortId } from "../present/short-id.ts";
import { say } from "../terminal/terminal.ts";
import { lastRunOf } from "./describe.ts";

/** For the commands that only read a task. */
export const runArgument = wordArgument({
  required: true,
  description:
    "Task id, or a unique prefix, name or key. A name means your newest task with that name, or a schedule's newest run. `last` is your newest task.",
});

/** A very long word matches no route, and a restricted token cannot read schedules. */
const ifNoSchedule = undefinedIf("SCHEDULE_UNKNOWN", "ROUTE_UNKNOWN", "SCOPE_EXCEEDED");

/** If the word is a title, the error names the schedule. @throws SCHEDULE_UNKNOWN */
export async function findSchedule(client: Client, word: string): Promise<ScheduleView> {
  try {
    return await client.schedule(word);
  } catch (error) {
    if (!hasCode(error, "SCHEDULE_UNKNOWN")) throw error;
    // The list has only the titles that this caller may see.
    const names = (await client.schedules())
      .filter(({ title }) => title?.toLowerCase() === word.toLowerCase())
      .map(({ name }) => name);
    if (names.length === 0) throw error;
    const message = `${JSON.stringify(word)} is a title, not a name; did you mean ${names.join(" or ")}?`;
    throw new BlanketError(error.code, message, error.details);
  }
}

/** A task's id, or else the schedule with that name. */
export async function findTaskOrSchedule(
  client: Client,
  word: string,
  use: Use = "read",
): Promise<string | ScheduleView> {
  if (word === "last" || isTaskId(word.toLowerCase())) return resolveId(client, word, use);
  const schedule = () => client.schedule(word).catch(ifNoSchedule);
  try {
    const task = await client.task(word);
    return (task.schedule === word ? await schedule() : undefined) ?? task.id;
  } catch (error) {
    const code = error instanceof BlanketError ? error.code : undefined;
    // A node with a full disk cannot show an ended task, but may still have its files.
    if (code === "STORE_UNAVAILABLE" && isTaskIdPrefix(word.toLowerCase())) return word;
    const found = code === "TASK_UNKNOWN" || code === "ID_AMBIGUOUS" ? await schedule() : undefined;
    return found ?? chosenOfName(error, use);
  }
}

/** Like `resolveId`, but a schedule's name means its newest run. @throws TASK_UNKNOWN */
export async function resolveRun(client: Client, word: string, use?: Use): Promise<string> {
  const found = await findTaskOrSchedule(client, word, use);
  if (typeof found === "string") return found;
  const newest = lastRunOf(found);
  if (newest === undefined) {
    const message = `the schedule ${word} has no runs; see \`blanket schedule show ${word}\`.`;
    throw new BlanketError("TASK_UNKNOWN", message, { id: word });
  }
  const place = found.nodes === null || newest.node === null ? "" : `, on ${newest.node}`;
  say(`${word} is a schedule; using its newest run, ${shortId(newest.id)}${place}`);
  return newest.id;
}
