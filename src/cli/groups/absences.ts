import type { Leaf } from "../../client/follow/members.ts";
import { isFinal, statedReason } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { countText } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { sizeText } from "../present/sentence.ts";
import { say } from "../terminal/terminal.ts";
import { memberLabel } from "./failures.ts";

// Members that have no logs or files to read.

const namedMax = 5;

interface Unstarted {
  add(leaf: Leaf): void;
  /** Says which members had nothing to give. The group's counts include those with no record. */
  report(what: "output" | "files", group?: TaskView): void;
}

export function createUnstarted(): Unstarted {
  const open = { which: "have not started", named: [] as string[], count: 0 };
  const ended = { which: "ended without running", named: [] as string[], count: 0 };
  return {
    add({ task, path, columns }) {
      const list = isFinal(task.state) ? ended : open;
      const why = list === ended ? ` [${harmless(statedReason(task) ?? task.state)}]` : "";
      list.count += 1;
      if (list.count <= namedMax) list.named.push(memberLabel(task, path, columns) + why);
    },
    report(what, task) {
      for (const { which, named, count } of [ended, open]) {
        const more = count > namedMax ? ` and ${countText(count - namedMax)} more` : "";
        if (count > 0) say(`no ${what} from members that ${which}: ${named.join(", ")}${more}`);
      }
      const group = task?.group;
      if (!group || group.skipped + group.waiting === 0) return;
      const verb = group.waiting > 0 ? "not run yet" : "skipped";
      // The counts can be a second behind the logs and files of a running pack.
      const bound = group.pack && group.running > 0 && group.waiting > 0 ? "at most " : "";
      say(`${verb}: ${bound}${countText(group.skipped + group.waiting)} of ${sizeText(group)}`);
    },
  };
}
