import { listSince, trySubmit, type Api } from "./api.ts";
import type { Starts } from "./start-log.ts";
import { describeLost, judgeRun, openMsMax } from "./verdict.ts";
import type { GroupJob } from "./workload.ts";

/** Tracks each accepted array or workflow of one kind until it has ended at every node. */
export interface GroupLedger {
  /** Submits a group to the next node, with these fields too. Only an accepted group is tracked. */
  submit(nodes: readonly Api[], fields?: object): Promise<void>;
  audit(nodes: readonly Api[], now: number): Promise<void>;
  counts(): GroupCounts;
}

export interface GroupCounts {
  readonly kind: GroupJob["kind"];
  readonly accepted: number;
  readonly refused: number;
  readonly succeeded: number;
  readonly open: number;
  readonly problems: readonly string[];
}

export function createGroupLedger(job: GroupJob, readStarts: () => Starts): GroupLedger {
  const { kind, members, submission } = job;
  /** When each group was accepted, in Unix milliseconds. */
  const open = new Map<string, number>();
  const problems: string[] = [];
  const counts = { accepted: 0, refused: 0, succeeded: 0 };
  let sent = 0;

  return {
    async submit(nodes, fields) {
      const node = nodes[sent % nodes.length];
      sent += 1;
      const id = await trySubmit(node, { ...submission, ...fields });
      if (id === undefined) {
        counts.refused += 1;
        return;
      }
      counts.accepted += 1;
      open.set(id, Date.now());
    },
    async audit(nodes, now) {
      const asked = new Map(open);
      const [oldest] = asked.values();
      if (oldest === undefined) return;
      const filter = `types=${submission.type}`;
      const lists = await Promise.all(nodes.map((node) => listSince(node, oldest, filter)));
      // After the lists, so that the log has the lines of every group that they show as ended.
      const starts = readStarts();
      for (const [id, at] of asked) {
        const views = lists.map((list) => list.find((task) => task.id === id));
        const lines = members.map((member) => `${id} ${member}`);
        const verdict = judgeRun(views, { total: members.length, lines }, starts);
        if (verdict.kind === "open" && now - at < openMsMax) continue;
        open.delete(id);
        if (verdict.kind === "succeeded") counts.succeeded += 1;
        else if (verdict.kind === "failed") problems.push(`${kind} ${id} ${verdict.problem}`);
        else problems.push(`${kind} ${id} ${describeLost(views)}`);
      }
    },
    counts: () => ({ kind, ...counts, open: open.size, problems }),
  };
}
