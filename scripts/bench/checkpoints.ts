import { setTimeout as delay } from "node:timers/promises";

import type { Client } from "../../src/client/client.ts";
import { loopbackData } from "./cluster/data/data.ts";
import { type Site, withSite } from "./cluster/data/site.ts";
import { withCluster } from "./cluster/with-cluster.ts";
import { timed } from "./command.ts";
import type { BenchContext, Figure, Row } from "./figure.ts";
import { runToSuccess, withClient } from "./groups/requests.ts";
import { median } from "./statistics.ts";

export const checkpoints: Figure = {
  id: "checkpoints",
  title: "Checkpoints and cleanups on three nodes",
  measure: (context) =>
    withCluster(3, 2, ([first]) =>
      withClient(first?.url ?? "", async (client) => [
        ...(await saves(context, client)),
        await retryGap(context, client),
      ]),
    ),
};

const megabytes = 10;

/** Each file has other content, so that no voter has it already. */
async function saves({ quick, say }: BenchContext, client: Client): Promise<readonly Row[]> {
  say("saving checkpoints");
  const count = quick ? 3 : 15;
  const make = `for n in $(seq ${count}); do head -c ${megabytes}000000 /dev/urandom > $n; done`;
  const toml = `command = '${make}; echo 100 > "$BLANKET_PROGRESS_FILE"; sleep 600'`;
  await client.applyTaskType("saver", { toml });
  const { task } = await client.submit({ type: "saver" });
  while ((await client.task(task.id)).progress < 100) await delay(100);
  const timesMs = async (bodyOf: (n: number) => Parameters<Client["saveCheckpoint"]>[1]) => {
    const times: number[] = [];
    for (let n = 1; n <= count; n += 1) {
      const start = performance.now();
      await client.saveCheckpoint(task.id, bodyOf(n));
      times.push(performance.now() - start);
    }
    return median(times);
  };
  const textMs = await timesMs((n) => ({ checkpoint: String(n) }));
  const filesMs = await timesMs((n) => ({ files: [String(n)] }));
  await client.cancelTask(task.id);
  return [
    { what: "save a text: p50", value: textMs, unit: "ms" },
    { what: `save a ${megabytes} MB file: p50`, value: filesMs, unit: "ms" },
  ];
}

async function retryGap({ quick, say }: BenchContext, client: Client): Promise<Row> {
  say("cleaning up between attempts");
  const attempts = quick ? 5 : 30;
  const toml = `command = '[ "$BLANKET_ATTEMPT" -ge ${attempts} ]'
retry = { attempts = ${attempts}, delay = 0 }
cleanup.command = "true"`;
  await client.applyTaskType("cleaned", { toml });
  const task = await runToSuccess(client.url, { type: "cleaned" });
  const gaps = task.attempts
    .slice(1)
    .map(
      ({ startedAt }, n) => Date.parse(startedAt) - Date.parse(task.attempts[n]?.finishedAt ?? ""),
    );
  return {
    what: "from a failure, through its cleanup, to the next start: p50",
    value: median(gaps),
    unit: "ms",
  };
}

export const preemption: Figure = {
  id: "preemption",
  title: "A preempted task takes its checkpoint to another of three nodes",
  lacking: () => loopbackData.lacking?.(),
  async measure({ quick, say }) {
    const sizeMb = quick ? 100 : 1000;
    const moves: Move[] = [];
    while (moves.length < (quick ? 1 : 3)) {
      say(`moving a checkpoint of ${sizeMb} MB`);
      moves.push(await withSite({}, (site) => preemptAndMove(site, sizeMb)));
    }
    const seconds = (key: keyof Move) => moves.map((move) => (move[key] / 1000).toFixed(1));
    return [
      {
        what: "from the victim's exit to the start of the task that preempts: max",
        value: Math.max(...moves.map(({ handOverMs }) => handOverMs)),
        unit: "ms",
        budget: { atMost: 2000 },
      },
      {
        what: `from that exit to the next attempt, with ${sizeMb} MB : rsync, p50`,
        value: median(moves.map(({ resumeMs, rsyncMs }) => resumeMs / rsyncMs)),
        unit: "×",
        budget: { atMost: 3 },
        note: `${seconds("resumeMs").join(", ")} s; rsync ${seconds("rsyncMs").join(", ")} s`,
      },
    ];
  },
};

type Move = Readonly<Record<"handOverMs" | "resumeMs" | "rsyncMs", number>>;

/** The programs print the times. Both slots of n1 stay busy, so the victim goes to n3. */
async function preemptAndMove({ shell }: Site, sizeMb: number): Promise<Move> {
  const now = "date +%s%3N";
  const victim = `if [ $BLANKET_ATTEMPT != 1 ]; then ${now}; exec cmp weights $CLIENT/weights; fi
    trap "${now}; exit" TERM
    cp $CLIENT/weights .; sync; touch $CLIENT/ready
    sleep 600 & wait`;
  await shell(`head -c ${sizeMb}000000 /dev/urandom > weights
    blanket cordon n2 n3
    blanket run -t node:n1 -- sleep 600
    blanket run --name victim --preemptible --checkpoint weights -e CLIENT=$PWD -- '${victim}'
    timeout 300 sh -c 'until [ -e ready ]; do sleep 0.2; done'
    blanket uncordon n3
    blanket run --name urgent -t node:n1 -- '${now}; sleep 600'
    blanket wait victim --timeout 5m
    sync`);
  const timeIn = async (log: string) => Number(await shell(`blanket logs ${log}`));
  const exitedAt = await timeIn("victim --attempt 1");
  return {
    handOverMs: (await timeIn("urgent")) - exitedAt,
    resumeMs: (await timeIn("victim --attempt 2")) - exitedAt,
    rsyncMs: await timed(() => shell("rsync --fsync weights $FAR")),
  };
}
