// A laptop with a slow link puts a data set of small files, and four nodes read it.
// @see docs/performance.md#data-sets

import { randomBytes } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { eventually } from "../../../../test/support/eventually.ts";
import { processesOf } from "../../../../test/support/hosts/processes-of.ts";
import { isInstalled, timed } from "../../command.ts";
import type { BenchContext, Figure, Row } from "../../figure.ts";
import { peakRssMb, writtenBytes } from "../../process-facts.ts";
import { median } from "../../statistics.ts";
import { loopbackData } from "./data.ts";
import { type Site, trafficOf, withSite } from "./site.ts";

const fileBytes = 20_000;
const filesPerFolder = 1_000;
/** A new version replaces every 50th file, which is 2 %. */
const changeEvery = 50;
const tasksAtOnce = 8;
const startRounds = 15;
/** The client does not keep the hash of a file that is younger than a minute. */
const restMs = 61_000;
/** Four copies of more files would take many minutes. */
const fourRsyncsFilesMax = 5_000;

const layout = { rate: "100mbit", hasFastNodes: true, size: 4, slots: tasksAtOnce };

interface Trial extends Site, Pick<BenchContext, "say"> {
  readonly files: number;
}

export const dataSets: Figure = {
  id: "data-sets",
  title: "A data set of files of 20 kB, from a laptop at 100 Mbit/s to four nodes",
  lacking: () => (isInstalled("time") ? loopbackData.lacking?.() : "GNU time is not installed."),
  async measure({ quick, sizes, say }) {
    const rows: Row[] = [];
    for (const files of sizes ?? (quick ? [5_000] : [5_000, 100_000])) {
      const label = `${files.toLocaleString("en")} files`;
      const measured = await withSite(layout, (site) =>
        measureAll({ ...site, files, say: (sentence) => say(`${label}: ${sentence}`) }),
      );
      rows.push(...measured.map((row) => ({ ...row, what: `${label}, ${row.what}` })));
    }
    return rows;
  },
};

async function measureAll(trial: Trial): Promise<readonly Row[]> {
  writeFiles(trial, () => true);
  const rested = sleep(restMs);
  // Each node starts its keeper here, and not in a timed step.
  await trial.shell(onEachNode(trial, "-- true"));
  const idleMb = nodesPeakMb(trial);
  const rsync = await measureRsync(trial);
  await rested;
  const rows = [
    ...(await measureFirstVersion(trial, rsync)),
    await measureStart(trial),
    await measureWrites(trial),
    ...(await measureNewVersions(trial)),
    await measureDisk(trial),
  ];
  const note = `${idleMb.toFixed(0)} MB before the first put`;
  return [...rows, { what: "peak RSS of a node", value: nodesPeakMb(trial), unit: "MB", note }];
}

interface RsyncTimes {
  readonly oneS: number;
  readonly eachS: number;
  readonly method: string;
}

async function measureRsync(trial: Trial): Promise<RsyncTimes> {
  const { directory, files, nodes, say } = trial;
  const copy = (host: string, folder: string) =>
    `rsync -a images root@${host}:${directory}/${folder}`;
  say("rsync");
  const oneS = await seconds(trial, copy(nodes[0]?.sshName ?? "", "copy"));
  if (files > fourRsyncsFilesMax) {
    // One copy keeps the laptop's link full, and each further one sends the same bytes over it.
    const method = `derived as ${nodes.length} × one rsync`;
    return { oneS, eachS: nodes.length * oneS, method };
  }
  const copies = nodes.map(({ name, sshName }) => copy(sshName, `copy-${name}`));
  const eachS = await seconds(trial, together(copies));
  return { oneS, eachS, method: `measured, ${(eachS / oneS).toFixed(2)} × one rsync` };
}

async function measureFirstVersion(trial: Trial, rsync: RsyncTimes): Promise<readonly Row[]> {
  const { directory, shell, say } = trial;
  say("the first put, and a task on each node");
  const putS = await seconds(trial, `command time -f %M -o rss "$PROGRAM" data put cats images`);
  const tasksS = (await timed(() => shell(onEachNode(trial, reader(trial))))) / 1_000;
  const clientMb = Number(readFileSync(join(directory, "client/rss"), "utf8")) / 1024;
  const unchangedS = await seconds(trial, `test "$(blanket data put cats images)" = cats@1`);
  const allS = putS + tasksS;
  return [
    {
      what: "the first put : rsync",
      value: putS / rsync.oneS,
      unit: "×",
      budget: { atMost: 1.1 },
      note: `${putS.toFixed(1)} s and ${rsync.oneS.toFixed(1)} s`,
    },
    {
      what: "the put and a task on each node : rsync to each",
      value: allS / rsync.eachS,
      unit: "×",
      budget: { atMost: 0.5 },
      note: `${allS.toFixed(1)} s and ${rsync.eachS.toFixed(1)} s (${rsync.method})`,
    },
    { what: "an unchanged put", value: unchangedS, unit: "s" },
    { what: "peak RSS of the client", value: clientMb, unit: "MB" },
  ];
}

async function measureStart(trial: Trial): Promise<Row> {
  trial.say("tasks with and without data");
  const timeOf = (flags: string) =>
    timed(() => trial.shell(`blanket run -q -t node:n3 --wait ${flags} -- true`));
  const withMs: number[] = [];
  const withoutMs: number[] = [];
  for (let round = 0; round < startRounds; round += 1) {
    withMs.push(await timeOf("--data cats"));
    withoutMs.push(await timeOf(""));
  }
  return {
    what: "added to a task on a node that has the data",
    value: median(withMs) - median(withoutMs),
    unit: "ms",
    budget: { atMost: 50 },
    note: `${median(withMs).toFixed(0)} ms and ${median(withoutMs).toFixed(0)} ms`,
  };
}

/** Counts every process on the nodes' machines, so also the keepers and the tasks' voters. */
async function measureWrites(trial: Trial): Promise<Row> {
  const { nodes, shell } = trial;
  const pids = nodes.flatMap(({ host }) => processesOf(host.pid));
  async function written(): Promise<number> {
    // The kernel counts a page only when it turns dirty.
    await shell("sync");
    return pids.reduce((sum, pid) => sum + writtenBytes(pid), 0);
  }
  const before = await written();
  for (let task = 0; task < tasksAtOnce; task += 1)
    await shell(`blanket run -q -t node:n3 --wait ${reader(trial)}`);
  const value = ((await written()) - before) / tasksAtOnce / 1e6;
  const what = "written on all nodes for each further task";
  return { what, value, unit: "MB", budget: { atMost: 1 } };
}

/** Puts versions 2 and 3, and gets each to all nodes. The worse of the two counts. */
async function measureNewVersions(trial: Trial): Promise<readonly Row[]> {
  const { files, shell, say } = trial;
  say("two new versions");
  const runTasks = () => shell(onEachNode(trial, reader(trial)));
  const ofTasks = await bytesOnLegs(trial, runTasks);
  const versions: Legs[] = [];
  for (const offset of [0, 1]) {
    writeFiles(trial, (index) => index % changeEvery === offset);
    const putAndRun = () => shell("blanket data put cats images").then(runTasks);
    versions.push(await bytesOnLegs(trial, putAndRun));
  }
  const changeBytes = Math.ceil(files / changeEvery) * fileBytes;
  return (["client to node", "node to node"] as const).map((leg) => ({
    what: `a new version, ${leg}`,
    value: (Math.max(...versions.map((each) => each[leg])) - ofTasks[leg]) / 1e6,
    unit: "MB",
    budget: { atMost: Math.round(1.1 * changeBytes + 60 * files) / 1e6 },
    note: `without ${(ofTasks[leg] / 1e3).toFixed(0)} kB for the tasks`,
  }));
}

type Legs = Record<"client to node" | "node to node", number>;

/** Counts both directions. Every node but n1 gets its files over one leg between nodes. */
async function bytesOnLegs(site: Site, act: () => Promise<unknown>): Promise<Legs> {
  function ofClient(): number {
    const { sentBytes, receivedBytes } = trafficOf(site.client);
    return sentBytes + receivedBytes;
  }
  const clientBefore = ofClient();
  const allBefore = site.sentBytes();
  await act();
  const clientBytes = ofClient() - clientBefore;
  const peerBytes = site.sentBytes() - allBefore - clientBytes;
  return { "client to node": clientBytes, "node to node": peerBytes / (site.nodes.length - 1) };
}

/** Measures the whole data directory of n1, which got the puts, while the tasks are running. */
async function measureDisk({ shell }: Trial): Promise<Row> {
  for (let task = 0; task < tasksAtOnce; task += 1)
    await shell(`blanket run -q -t node:n1 --data cats@${(task % 3) + 1} -- sleep 1h`);
  await eventually("all tasks are running", async () => {
    return Number(await shell("blanket ps -q -s RUNNING | wc -l")) === tasksAtOnce;
  });
  const usedMb = async (path: string) => Number(await shell(`du -sB1 ${path} | cut -f1`)) / 1e6;
  const nodeMb = await usedMb("../n1");
  const sourceMb = await usedMb("images");
  return {
    what: "a node's disk with three versions and eight tasks : the source",
    value: nodeMb / sourceMb,
    unit: "×",
    budget: { atMost: 1.15 },
    note: `${nodeMb.toFixed(0)} MB and ${sourceMb.toFixed(0)} MB`,
  };
}

function writeFiles({ directory, files }: Trial, isChosen: (index: number) => boolean): void {
  for (let index = 0; index < files; index += 1) {
    const path = join(directory, "client/images", pathOf(index));
    if (index % filesPerFolder === 0) mkdirSync(dirname(path), { recursive: true });
    if (isChosen(index)) writeFileSync(path, randomBytes(fileBytes));
  }
}

function pathOf(index: number): string {
  return `class-${Math.floor(index / filesPerFolder)}/image-${index}.jpg`;
}

/** The flags and the command of a task that fails unless it finds the last file. */
function reader({ files }: Trial): string {
  return `--data cats -- test -s cats/${pathOf(files - 1)}`;
}

function onEachNode({ nodes }: Trial, task: string): string {
  return together(nodes.map(({ name }) => `blanket run -q -t node:${name} --wait ${task}`));
}

/** A script that runs the commands at once, and fails if one does. */
function together(commands: readonly string[]): string {
  const starts = commands.map((command) => `${command} & pids="$pids $!"`);
  return ["pids=", ...starts, "for pid in $pids; do wait $pid; done"].join("\n");
}

async function seconds({ shell }: Trial, script: string): Promise<number> {
  await shell("sync");
  return (await timed(() => shell(script))) / 1_000;
}

function nodesPeakMb({ nodes }: Trial): number {
  return Math.max(...nodes.map(({ pid }) => peakRssMb(pid)));
}
