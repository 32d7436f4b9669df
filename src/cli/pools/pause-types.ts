import { hasCode } from "../../client/failures.ts";
import { BlanketError } from "../../core/errors.ts";
import type { TypePauseView } from "../../core/pool/view.ts";
import type { changeFlags } from "../actions/change-tasks.ts";
import { forEachId } from "../actions/for-each-id.ts";
import { asJson } from "../actions/submit.ts";
import { connect } from "../connect/connect.ts";
import { filterNames } from "../flags/filter.ts";
import type { GivenFlags } from "../flags/flag-table.ts";
import { refuseFlags } from "../flags/read-flag.ts";
import { say } from "../terminal/terminal.ts";

/** Whether the words of `pause` or `resume` are `type NAME…`. Alone, `type` names a task. */
export function namesTypes(words: readonly string[]): boolean {
  return words[0] === "type" && words.length > 1;
}

/** Handles the failure of `pause ID` or `resume ID`, in case the word was a lone `type`. */
export function explainLoneType(verb: string, id: string): (error: unknown) => never {
  return (error) => {
    if (id !== "type" || !hasCode(error, "TASK_UNKNOWN")) throw error;
    const message = `\`blanket ${verb} type\` needs the name of a task type; see \`blanket ls types\`.`;
    throw new BlanketError("COMMAND_INVALID", message);
  };
}

/** @throws NODE_AWAY after the change, if a node could not be told of a pause */
export async function setTypesPaused(
  names: readonly string[],
  flags: GivenFlags<typeof changeFlags>,
  paused: boolean,
): Promise<void> {
  refuseFlags(flags, filterNames, "cannot be used with a task type");
  const client = connect(flags);
  const unconfirmed = new Set<string>();
  await forEachId(names, async (name) => {
    const request = paused ? client.pauseTaskType(name) : client.resumeTaskType(name);
    const result = await request;
    for (const node of result.unconfirmed) unconfirmed.add(node);
    if (flags.json === true) return asJson(result);
    return `${flags.quiet === true ? name : sentenceOf(result)}\n`;
  });
  if (unconfirmed.size === 0) return;
  const nodes = [...unconfirmed];
  const missed = `${nodes.join(", ")} could not be reached`;
  if (!paused) return say(`${missed}, and will start such tasks only after reconnecting.`);
  const message = `the pause is stored, but ${missed}, and may start such tasks until reconnected; see \`blanket ls nodes\`.`;
  throw new BlanketError("NODE_AWAY", message, { nodes });
}

function sentenceOf({ name, paused, changed }: TypePauseView): string {
  if (!changed) return `the type ${name} is ${paused ? "already" : "not"} paused`;
  return paused
    ? `the type ${name} is paused; its running tasks continue`
    : `the type ${name} was resumed`;
}
