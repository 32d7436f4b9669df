import { shortIdDigits } from "../core/ids.ts";
import type { OpenCommandsView, OpenCommandView } from "../core/stream/commands.ts";
import { counted } from "./count.ts";
import { harmless } from "./harmless.ts";
import { age } from "./times.ts";

/** Such as `python3, opened 5m ago by ana`. */
function commandText({ program, by, startedAt }: OpenCommandView, now: number): string {
  const caller = by === "" ? "" : ` by ${by}`;
  return harmless(`${program || "a command"}, opened ${age(startedAt, now)} ago${caller}`);
}

/** One line for each command, for the details of their task. */
export function commandLines({ commands }: OpenCommandsView, now: number): readonly string[] {
  return commands.map(
    (command) => commandText(command, now) + (command.endsWithTask ? "; ends with the task" : ""),
  );
}

/** What stopping a node would end, as a clause. Undefined if it would end nothing. */
export function stopLossText(open: OpenCommandsView, now: number): string | undefined {
  const { commands, missingNodes } = open;
  if (missingNodes.length > 0) return "stopping it ends any open shells, which it did not report";
  if (commands.length === 0) return undefined;
  const names = commands.map(
    (command) => `${commandText(command, now)} in ${command.task.slice(0, shortIdDigits)}`,
  );
  return `stopping it ends ${counted(commands.length, "open command")}: ${names.join("; ")}`;
}
