import { actionStates } from "../../core/task/bulk-action.ts";
import { changeFlags, changeTasks } from "../actions/change-tasks.ts";
import { idsArgument } from "../actions/task-ids.ts";
import { Command } from "../command.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { explainLoneType, namesTypes, setTypesPaused } from "../pools/pause-types.ts";

export class Resume extends Command {
  static override summary = "Allow paused tasks to start.";
  static override description =
    "`all` selects every PAUSED task. `resume type NAME` undoes `pause type NAME`.";
  static override examples = [
    "blanket resume 0e4f",
    "blanket resume all -y",
    "blanket resume type backup",
  ];
  static override args = { id: idsArgument };
  static override flags = oclifFlags(changeFlags);
  static override usualFlags = {
    Flags: ["yes"],
    Filters: ["states", "types", "name", "label", "mine"],
  };

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Resume);
    if (namesTypes(args.id)) return setTypesPaused(args.id.slice(1), flags, false);
    await changeTasks(args.id, flags, {
      verb: "Resume",
      states: actionStates.resume,
      change: (client, id) => client.resumeTask(id).catch(explainLoneType("resume", id)),
    });
  }
}
