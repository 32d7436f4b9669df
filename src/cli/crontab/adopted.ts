// Imported jobs that a type file has taken over. @see docs/git.md#adopt-a-schedule

import type { Client } from "../../client/client.ts";
import { jobInScript, wrapJob } from "../../core/schedule/cron-wrapper.ts";
import { originLabel } from "../../core/schedule/imported.ts";
import type { Existing } from "./crontab-schedules.ts";
import { stemOf } from "./name-entries.ts";

function isAdopted({ source, task }: Existing): boolean {
  return source !== null && task.type !== "bash_task" && task.labels?.[originLabel] !== undefined;
}

/** Gives each adopted job the command of its type, so that lines can be compared with it. */
export async function withAdoptedCommands(
  client: Pick<Client, "taskTypes">,
  all: readonly Existing[],
): Promise<readonly Existing[]> {
  const types = all.some(isAdopted) ? await client.taskTypes() : [];
  return all.map((one) => {
    const type = isAdopted(one) && types.find(({ name }) => name === one.task.type);
    const text = type && "command" in type && type.command;
    return typeof text === "string" ? withCommand(one, text) : one;
  });
}

function withCommand(one: Existing, template: string): Existing {
  const job = jobInScript(template.replaceAll('{{"{{"}}', "{{"));
  const { command, input, user = null } = job;
  const DEFAULT_COMMAND = wrapJob({ ...job, variables: {}, startsAtHome: true });
  return {
    ...one,
    task: { ...one.task, environment: { ...one.task.environment, DEFAULT_COMMAND } },
    stemInFile: stemOf({ command, user, stdin: input === undefined ? null : `${input}\n` }),
  };
}
