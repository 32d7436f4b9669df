import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { canUnshare } from "../../../../test/support/hosts/can-unshare.ts";
import { isInstalled, timed } from "../../command.ts";
import type { BenchContext, Figure, Row } from "../../figure.ts";
import { median } from "../../statistics.ts";
import { measureCrossings } from "./crossings.ts";
import { type Site, withSite } from "./site.ts";

/** Scripts for the client, in which `$MB` is a megabyte, or a tenth of one with `--quick`. */
interface Job {
  readonly what: string;
  /** Runs before each round, and is not timed. */
  readonly prepare: string;
  readonly blanket: string;
  readonly scp: string;
  readonly rsync: string;
  /** On loopback, as a multiple of the pipeline's time for the file `big`. */
  readonly pipelines?: number;
  /** On loopback, as a multiple of rsync's time. */
  readonly rsyncs?: number;
  /** On loopback only: `blanket` runs twice with `edit` between, and the second run counts. */
  readonly again?: { readonly edit: string; readonly shareMax: number };
  readonly networkMb?: number;
  /** Measures how much the disk of n3 grows. */
  readonly isRepeat?: true;
}

/** The least that any tool must do: hash, encrypt, decrypt and sync. */
const cipher = `openssl enc -aes-256-ctr -K ${"1".repeat(64)} -iv ${"2".repeat(32)}`;
const pipeline = `tee >(sha256sum >/dev/null) <big | ${cipher} | ${cipher} -d | dd of=piped bs=1M conv=fsync status=none; wait $!`;

const random = (megabytes: number) => `head -c $((${megabytes} * MB)) /dev/urandom`;
const onFar = "blanket run -q -t node:n3";
const clearFar = "rm -rf ../far-files; mkdir ../far-files";

const newProject = [
  `${clearFar}; mkdir -p project/data; ${random(100)} | split -b $((10 * MB)) - project/data/`,
  `(cd project; ${onFar} -f . --get out -- true; rsync -a data $FAR/b)`,
].join("; ");

const manyFiles = `${clearFar}; rm -rf many got a b; mkdir many; ${random(100)} | split -a 3 -b 10000 - many/`;

const smallFileJobs: readonly Job[] = [
  {
    what: "send 10,000 files of 10 kB",
    prepare: manyFiles,
    blanket: `${onFar} -f many --wait -- true`,
    scp: "scp -r many $FAR/a",
    rsync: "rsync -r many $FAR/b",
    rsyncs: 2.2,
  },
  {
    what: "get 10,000 files of 10 kB",
    prepare: "rm -rf got a b",
    blanket: "blanket get last got",
    scp: "scp -r $FAR/a a",
    rsync: "rsync -r $FAR/b b",
    rsyncs: 2,
  },
  {
    what: "run again after one edit, with files older than a minute",
    prepare: `${manyFiles}; rsync -a many $FAR/b; sleep $((61 * MB / 1000000))`,
    blanket: `${onFar} -f many --wait -- true`,
    scp: "scp -r many $FAR/a",
    rsync: "rsync -a many $FAR/b",
    again: { edit: "echo $RANDOM >>many/aaa", shareMax: 0.5 },
  },
];

const jobs: readonly Job[] = [
  {
    what: "send 300 MB",
    prepare: `${clearFar}; ${random(300)} >big`,
    blanket: `${onFar} -f big --wait -- true`,
    scp: "scp big $FAR/a",
    rsync: "rsync --fsync big $FAR/b",
    pipelines: 2.2,
    networkMb: 650,
  },
  {
    what: "get 300 MB",
    prepare: "rm -rf got a b",
    blanket: "blanket get last got",
    scp: "scp $FAR/a a",
    rsync: "rsync $FAR/b b",
    pipelines: 1.5,
  },
  {
    what: "run again with 100 MB and a changed script",
    prepare: `[ -d project ] || { ${newProject}; }; echo "echo $RANDOM >result" >project/job.sh`,
    blanket: `cd project; ${onFar} -f . --get out -- sh job.sh`,
    scp: "cd project; scp -r data job.sh ${FAR}",
    rsync: "cd project; rsync -a data job.sh $FAR/b; rsync -a $FAR/b/job.sh ../",
    networkMb: 5,
    isRepeat: true,
  },
  ...smallFileJobs,
  {
    what: "pass 500 MB between two steps",
    prepare: `${clearFar}; rm -rf many got a b; ${random(500)} >big`,
    blanket: "blanket submit pass -q --wait -e SOURCE=$PWD/big",
    scp: "cp big copy; scp copy $FAR/a",
    rsync: "cp big copy; rsync --fsync copy $FAR/b",
  },
];

const workflow = `[steps.make]
tags = ["node:n1"]
command = 'cp "$SOURCE" big'
outputs = ["big"]

[steps.use]
tags = ["node:n3"]
needs = ["make"]
command = "test -s inputs/make/big"
`;

export const loopbackData: Figure = {
  id: "data-loopback",
  title: "Moving data from a client through n1 to n3, beside scp and rsync",
  isOptIn: true,
  lacking() {
    if (!canUnshare()) return "network namespaces need root, and most containers forbid them.";
    const lacked = ["rsync", "scp", "openssl", "tc"].find((name) => !isInstalled(name));
    return lacked && `${lacked} is not installed.`;
  },
  measure: (context) => measureOnLoopback(context, jobs),
};

export const smallFileData: Figure = {
  ...loopbackData,
  id: "data-small",
  measure: (context) => measureOnLoopback(context, smallFileJobs),
};

export const crossings: Figure = {
  ...loopbackData,
  id: "data-crossings",
  title: "How often an output crosses the network",
  measure: (context) => withSite({}, (site) => measureCrossings(site, context)),
};

export const data: Figure = {
  ...loopbackData,
  id: "data",
  isOptIn: false,
  measure: async (context) => [
    ...(await crossings.measure(context)),
    ...(await loopbackData.measure(context)),
    ...(await withSite({ rate: "100mbit" }, (site) => measureAll(site, context, "100 Mbit/s"))),
  ],
};

async function measureOnLoopback(context: BenchContext, chosen: readonly Job[]): Promise<Row[]> {
  const { against: checkout } = context;
  const rows = await withSite({}, (site) => measureAll(site, context, "loopback", chosen));
  if (checkout === undefined) return rows;
  const others = await withSite({ checkout }, (site) => measureAll(site, context, "other", chosen));
  return [...rows, ...others];
}

async function measureAll(
  site: Site,
  { quick, say }: BenchContext,
  link: string,
  chosen: readonly Job[] = jobs.filter(({ again }) => again === undefined),
): Promise<Row[]> {
  const isSlow = link.endsWith("/s");
  const shell = (script: string) => site.shell(`MB=${quick ? 100_000 : 1_000_000}; ${script}`);
  writeFileSync(join(site.directory, "types/pass.toml"), workflow);
  const rows: Row[] = [];
  for (const job of chosen) {
    say(`${link}: ${job.what}`);
    const rounds: Round[] = [];
    while (rounds.length < (quick || isSlow ? 1 : 3))
      rounds.push(await measureRound({ ...site, shell }, job));
    rows.push(
      ...rowsOf(job, rounds, isSlow).map((row) => ({
        ...row,
        what: `${link}, ${job.what}${row.what}`,
      })),
    );
  }
  return rows;
}

type Round = Record<
  "first" | "blanket" | "scp" | "rsync" | "pipeline" | "networkMb" | "growthMb",
  number
>;

async function measureRound({ shell, sentBytes }: Site, job: Job): Promise<Round> {
  async function seconds(script: string): Promise<number> {
    await shell("sync");
    return (await timed(() => shell(script))) / 1_000;
  }
  /** Ended tasks begin to share their inputs within 5 s. */
  async function diskMb(): Promise<number> {
    if (!job.isRepeat) return 0;
    await sleep(6_000);
    return Number.parseInt(await shell("du -sB1 ../n3/blobs ../n3/results -c | tail -1"), 10) / 1e6;
  }
  await shell(job.prepare);
  const first = job.again ? await seconds(job.blanket) : NaN;
  // The nodes first finish their work on the ended task.
  if (job.again) await shell(`sleep 10; ${job.again.edit}`);
  const [diskBefore, sentBefore] = [await diskMb(), sentBytes()];
  const blanket = await seconds(job.blanket);
  const networkMb = (sentBytes() - sentBefore) / 1e6;
  const growthMb = (await diskMb()) - diskBefore;
  const piped = job.pipelines ? await seconds(pipeline) : NaN;
  const [scp, rsync] = [await seconds(job.scp), await seconds(job.rsync)];
  return { first, blanket, scp, rsync, pipeline: piped, networkMb, growthMb };
}

function rowsOf(job: Job, rounds: readonly Round[], isSlow: boolean): readonly Row[] {
  const of = (key: keyof Round) => median(rounds.map((round) => round[key]));
  const times = (key: keyof Round) => median(rounds.map((round) => round.blanket / round[key]));
  const note = (...keys: readonly (keyof Round)[]) =>
    keys.map((key) => `${key} ${of(key).toFixed(2)} s`).join(", ");
  const rsyncs = isSlow ? 1.2 : job.rsyncs;
  const rows: (Row | false | undefined)[] = [
    { what: "", value: of("blanket"), unit: "s", note: note("scp", "rsync") },
    rsyncs !== undefined && {
      what: " : rsync",
      value: times("rsync"),
      unit: "×",
      ...atMost(rsyncs),
    },
    job.again && {
      what: " : the first run",
      value: times("first"),
      unit: "×",
      note: note("first"),
      ...atMost(job.again.shareMax),
    },
    !isSlow &&
      job.pipelines !== undefined && {
        what: " : pipeline",
        value: times("pipeline"),
        unit: "×",
        note: note("pipeline"),
        ...atMost(job.pipelines),
      },
    !isSlow && { what: ": network", value: of("networkMb"), unit: "MB", ...atMost(job.networkMb) },
    !isSlow &&
      job.isRepeat && {
        what: ": disk of n3 grows by",
        value: of("growthMb"),
        unit: "MB",
        ...atMost(1),
      },
  ];
  return rows.flatMap((row) => row || []);
}

function atMost(bound: number | undefined): Pick<Row, "budget"> {
  return bound === undefined ? {} : { budget: { atMost: bound } };
}
