import type { Api } from "./api.ts";
import type { Ledger } from "./ledger.ts";
import { dataSet } from "./workload.ts";

export const taskEveryMs = 200;
/** Each kind of group is submitted once in this time. */
const groupEveryMs = 60_000;
/** Limits the concurrent submissions of single tasks, so a slow cluster gets fewer. */
const submissionsMax = 50;

/** Submits tasks and groups. The returned function stops that, and waits for the responses. */
export function startLoad(ledger: Ledger, nodes: () => readonly Api[]): () => Promise<void> {
  const pending = new Set<Promise<void>>();
  function submit(to: Pick<Ledger["tasks"], "submit">): void {
    const submission = to.submit(nodes()).finally(() => pending.delete(submission));
    pending.add(submission);
  }

  async function useData(): Promise<void> {
    await ledger.data.submit(nodes());
    const chosen = ledger.data.nextToRead();
    if (chosen === undefined) return;
    const environment = { ROUND: String(chosen.round) };
    await ledger.dataArrays.submit(nodes(), {
      data: [`${dataSet}@${chosen.version}`],
      environment,
    });
  }

  // A quarter of the interval apart, so the arrays come every 30 s.
  const turns = [ledger.plainArrays, ledger.workflows, ledger.packedArrays, { submit: useData }];
  let turn = 0;
  function submitGroup(): void {
    const groups = turns[turn % turns.length];
    turn += 1;
    if (groups !== undefined) submit(groups);
  }

  submitGroup();
  const groupTimer = setInterval(submitGroup, groupEveryMs / turns.length);
  const taskTimer = setInterval(() => {
    if (pending.size < submissionsMax) submit(ledger.tasks);
  }, taskEveryMs);

  return async () => {
    clearInterval(groupTimer);
    clearInterval(taskTimer);
    await Promise.all(pending);
  };
}
