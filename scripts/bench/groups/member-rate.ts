import { type LiveNode, noopType, withNode } from "../bench-node.ts";
import { timed } from "../command.ts";
import type { BenchContext, Figure, Row } from "../figure.ts";
import { cpuMs } from "../process-facts.ts";
import { median } from "../statistics.ts";
import { submitMany, untilSucceeded } from "../submit-many.ts";
import { withClient } from "./requests.ts";

/** Alternates between the two in each round, because the machine's speed drifts. */
export const memberRate: Figure = {
  id: "members",
  title: "Members of an array against plain tasks: no-op tasks, 2 slots",
  measure: (context) => withNode(2, (node) => measure(context, node)),
};

interface Cost {
  readonly perSecond: number;
  readonly cpuMsEach: number;
}

async function measure({ quick, say }: BenchContext, node: LiveNode): Promise<readonly Row[]> {
  const tasks = quick ? 300 : 1_000;
  let succeeded = 0;
  /** The node counts an array as one task. */
  async function costOf(submit: () => Promise<unknown>, counted: number): Promise<Cost> {
    const cpu = cpuMs(node.pid);
    succeeded += counted;
    const ms = await timed(() => submit().then(() => untilSucceeded(node, succeeded)));
    return { perSecond: (tasks * 1000) / ms, cpuMsEach: (cpuMs(node.pid) - cpu) / tasks };
  }
  const array = { type: noopType, array: { range: `1-${tasks}` } };
  const runRound = async () => ({
    plain: await costOf(() => submitMany(node, tasks, 8), tasks),
    members: await costOf(() => withClient(node.url, (client) => client.submit(array)), 1),
  });
  await runRound();
  const rounds: Awaited<ReturnType<typeof runRound>>[] = [];
  for (let index = 0; index < (quick ? 2 : 5); index += 1) {
    const round = await runRound();
    rounds.push(round);
    const [plain, members] = [round.plain, round.members].map((cost) => Math.round(cost.perSecond));
    say(`round ${index + 1}: ${plain} plain tasks/s, ${members} members/s`);
  }
  const middle = (of: (round: (typeof rounds)[number]) => number) => median(rounds.map(of));
  return [
    { what: "plain tasks", value: middle(({ plain }) => plain.perSecond), unit: "/s" },
    { what: "members", value: middle(({ members }) => members.perSecond), unit: "/s" },
    {
      what: "members / plain tasks",
      value: middle(({ plain, members }) => members.perSecond / plain.perSecond),
      unit: "×",
      budget: { atLeast: 0.9 },
    },
    {
      what: "daemon CPU per plain task",
      value: middle(({ plain }) => plain.cpuMsEach),
      unit: "ms",
    },
    {
      what: "daemon CPU per member",
      value: middle(({ members }) => members.cpuMsEach),
      unit: "ms",
    },
  ];
}
