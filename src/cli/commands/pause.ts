import { actionStates } from "../../core/task/bulk-action.ts";
import { changeFlags, changeTasks } from "../actions/change-tasks.ts";
import { idsArgument } from "../actions/task-ids.ts";
import { Command } from "../command.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { explainLoneType, namesTypes, setTypesPaused } from "../pools/pause-types.ts";

export class Pause extends Command {
  static override summary = "Prevent waiting tasks from starting.";
  static override description =
    "Running tasks cannot be paused. A paused group starts no further members, and its running members finish. `all` selects every WAITING, SCHEDULED or BLOCKED task, and those that wait for `restore --resume`. Run `blanket resume` to let them start again.\n\n`pause type NAME` stops all tasks of a type from starting on any node, including those submitted later, until `resume type NAME`.";
  static override examples = [
    "blanket pause 0e4f",
    "blanket pause all -t backup",
    "blanket pause type backup",
  ];
  static override args = { id: idsArgument };
  static override flags = oclifFlags(changeFlags);
  static override usualFlags = {
    Flags: ["yes"],
    Filters: ["states", "types", "name", "label", "mine"],
  };

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Pause);
    if (namesTypes(args.id)) return setTypesPaused(args.id.slice(1), flags, true);
    await changeTasks(args.id, flags, {
      verb: "Pause",
      states: actionStates.pause,
      withRestored: true,
      change: (client, id) => client.pauseTask(id).catch(explainLoneType("pause", id)),
    });
  }
}
