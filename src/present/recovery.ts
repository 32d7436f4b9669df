import { shortIdDigits } from "../core/ids.ts";
import type { DataLoss, FateView, Recovery } from "../core/membership/removal.ts";
import { counted, countText } from "./count.ts";

/** What a recovery does, with a row for each kind of thing that it affects. */
export function recoveryRows(plan: Recovery): readonly (readonly [action: string, what: string])[] {
  const { nodes, running, waiting, rerun, givenUp, records, pinned, filesLost, dataLost } = plan;
  const rows = [
    [nodes.length, "remove", `${nodes.join(", ")}, permanently`],
    [running.count, "keep", `${tasks(running)} under way on the remaining nodes`],
    [
      waiting.count,
      "keep",
      `${counted(waiting.count, "waiting task")}; one that only the lost nodes saw start runs twice`,
    ],
    [records, "keep", `${counted(records, "record")} of schedules, pools, secrets and task types`],
    [
      pinned,
      "keep",
      `${countText(pinned)} with the node: tag of a lost node; they wait for a node of that name`,
    ],
    [
      rerun.count,
      "rerun",
      `${tasks(rerun)} with on_lost = "rerun" that ran on the lost nodes: ${idsOf(rerun)}`,
    ],
    [givenUp.count, "give up", `${tasks(givenUp)} with an unknown outcome: ${idsOf(givenUp)}`],
    [filesLost, "lose", `the logs, results and outputs of ${counted(filesLost, "ended task")}`],
    [dataLost?.count ?? 0, "lose", dataLost ? dataLossText(dataLost) : ""],
  ] as const;
  return rows.flatMap(([count, action, what]) => (count > 0 ? [[action, what] as const] : []));
}

/** For example "2 data set versions (cats@1, cats@2)". */
export function dataLossText({ count, versions }: DataLoss): string {
  const named = [...versions, ...(count > versions.length ? ["…"] : [])];
  return `${counted(count, "data set version")} (${named.join(", ")})`;
}

/** A removal rejects a node's identity, but anyone with the secret can create another. */
export const secretWarning =
  "A removed machine still has the cluster's secret. If you no longer trust it, run `blanket token rotate > join.token`.";

function tasks({ count }: FateView): string {
  return counted(count, "task");
}

function idsOf({ count, ids }: FateView): string {
  const more = count > ids.length ? ` and ${countText(count - ids.length)} more` : "";
  return ids.map((id) => id.slice(0, shortIdDigits)).join(", ") + more;
}
