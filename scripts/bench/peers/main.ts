/**
 * Compares Blanket with other task runners, in a network namespace of its own.
 *
 *     sh scripts/bench/peers/install.sh
 *     npm run bench:peers -- [--quick] [--only xargs] [--sizes N] [--markdown] [--from FILE]
 *                            [--against DIRECTORY]
 */
import { spawnSync } from "node:child_process";

import { keepDirectoriesUntilExit, noopType } from "../bench-node.ts";
import { runBench } from "../run-bench.ts";
import {
  oneNode,
  oneNodeByRequest,
  oneNodeLatency,
  oneNodePacked,
  oneNodeWithFiles,
  threeNodes,
  threeNodesLatency,
  threeNodesPacked,
} from "./blanket.ts";
import { bullmq } from "./bullmq.ts";
import { compare, compareBuilds, type Comparison } from "./compare.ts";
import { celery, hyperQueue, processPool, pythonExecutor, sharedMap } from "./python-tools.ts";
import { gnuParallel, taskSpooler, taskSpoolerLatency, xargs } from "./shell-tools.ts";
import type { Tool, Workload } from "./tool.ts";

const noop: Workload = { name: noopType, command: "true", slots: 2, outputBytes: 0 };
const peers = [xargs, taskSpooler, hyperQueue, bullmq, gnuParallel, celery];
const usual = { workload: noop, subject: oneNode, tasks: 2_000, warmUpTasks: 4_000, rounds: 3 };
/** For peers that take several seconds for the usual round. */
const short = { tasks: 500, warmUpTasks: 500, rounds: 3 };

/** Short enough that the small packs at its start and its end matter. */
const sweep = { workload: noop, tasks: 8_000, warmUpTasks: 2_000, rounds: 3 };

function noopAgainst(id: string, peer: Tool): Comparison {
  return { ...usual, id, title: `No-op tasks, two at a time: ${peer.name}`, others: [peer] };
}

const comparisons: readonly Comparison[] = [
  { ...noopAgainst("xargs", xargs), budget: { atLeast: 0.6 } },
  { ...noopAgainst("spooler", taskSpooler), budget: { atLeast: 1.4 } },
  { ...noopAgainst("hyperqueue", hyperQueue), budget: { atLeast: 2.5 } },
  { ...noopAgainst("bullmq", bullmq), budget: { atLeast: 3 } },
  { ...noopAgainst("parallel", gnuParallel), ...short },
  { ...noopAgainst("celery", celery), ...short },
  {
    ...noopAgainst("requests", xargs),
    title: "No-op tasks, two at a time, submitted without lists",
    subject: oneNodeByRequest,
  },
  {
    ...noopAgainst("cluster", bullmq),
    title: "No-op tasks on three nodes with 2 slots each, on the same cores",
    subject: threeNodes,
    budget: { atLeast: 1.2 },
  },
  {
    ...noopAgainst("xargs-cluster", xargs),
    title: "No-op tasks on three nodes with 2 slots each: xargs",
    subject: threeNodes,
  },
  {
    ...sweep,
    id: "packs",
    title: "A packed sweep of no-op items, two at a time",
    subject: oneNodePacked,
    others: [xargs],
    budget: { atLeast: 0.75 },
  },
  {
    ...sweep,
    id: "packs-cluster",
    title: "A packed sweep on three nodes with 2 slots each, on the same cores",
    subject: threeNodesPacked,
    others: [xargs],
    budget: { atLeast: 0.6 },
  },
  {
    ...sweep,
    id: "packs-files",
    title: "A packed sweep without uploads, and with 200 files",
    subject: oneNodePacked,
    others: [oneNodeWithFiles(200, true)],
    tasks: 5_000,
    budget: { atMost: 3 },
  },
  {
    ...sweep,
    id: "packs-project",
    title: "A sweep with 3,000 uploaded files, without packs and with them",
    subject: oneNodeWithFiles(3_000, false),
    others: [oneNodeWithFiles(3_000, true)],
    tasks: 40,
    warmUpTasks: 4,
    budget: { atMost: 1 },
  },
  {
    ...sweep,
    id: "packs-peers",
    title: "A packed sweep against other tools, two at a time",
    subject: oneNodePacked,
    others: [gnuParallel, hyperQueue],
    tasks: 10_000,
  },
  {
    ...usual,
    id: "latency",
    title: "Latency of a single no-op task, p50 (lower is better)",
    subject: oneNodeLatency,
    others: [taskSpoolerLatency],
    tasks: 100,
    warmUpTasks: 300,
    isLatency: true,
    budget: { atMost: 1 },
  },
  {
    ...usual,
    id: "lists",
    title: "Submissions accepted in lists of 1,000, no slots",
    workload: { ...noop, slots: 0 },
    subject: threeNodes,
    others: [oneNode],
    tasks: 4_000,
    warmUpTasks: 4_000,
    budget: { atLeast: 0.4 },
  },
  {
    ...usual,
    ...short,
    id: "output",
    title: "4 kB of output for each task, two at a time",
    workload: { name: "print", command: "printf %4096s x", slots: 2, outputBytes: 4_096 },
    others: peers,
  },
  {
    ...usual,
    id: "sleeps",
    title: "Sleeps of 1 s on 64 slots (the limit is 64 /s)",
    workload: { name: "sleep", command: "sleep 1", slots: 64, outputBytes: 0 },
    others: peers,
    tasks: 128,
    warmUpTasks: 64,
    rounds: 2,
  },
  {
    id: "python",
    title: "Python calls of 50 ms in chunks of 50, two at a time",
    workload: { name: "calls", command: "0.05", slots: 2, outputBytes: 0 },
    subject: pythonExecutor,
    others: [processPool],
    tasks: 1_000,
    warmUpTasks: 100,
    rounds: 2,
    // At most 1.2 times as long.
    budget: { atLeast: 0.834 },
  },
];

/** Many short rounds, because two builds differ by less than the machine's speed drifts. */
const paired = { workload: noop, tasks: 500, warmUpTasks: 3_000, rounds: 10 };
/** Many starts, because the latency of two nodes of one build can differ by a tenth. */
const pairedLatency = {
  ...paired,
  tasks: 60,
  warmUpTasks: 600,
  rounds: 4,
  starts: 8,
  isLatency: true,
};
const pairs = [
  {
    ...sweep,
    id: "pair-packs",
    title: "A packed sweep on three nodes, against another build",
    subject: threeNodesPacked,
  },
  { ...paired, id: "pair", title: "No-op tasks on one node", subject: oneNode },
  { ...paired, id: "pair-cluster", title: "No-op tasks on three nodes", subject: threeNodes },
  { ...pairedLatency, id: "pair-latency", title: "Latency on one node", subject: oneNodeLatency },
  {
    ...pairedLatency,
    id: "pair-cluster-latency",
    title: "Latency on three nodes",
    subject: threeNodesLatency,
  },
];

const insideVariable = "BENCH_PEERS_ISOLATED";

/**
 * Runs this script again with only a loopback interface, because HyperQueue listens on every
 * address. The PID namespace ends every server when the run ends, even after Ctrl-C.
 */
function runIsolated(): number {
  const user = process.getuid?.() === 0 ? [] : ["--map-root-user"];
  const namespaces = [...user, "--net", "--pid", "--fork", "--kill-child", "--mount-proc"];
  // The shell stays as process 1, to reap orphans.
  const init = ["sh", "-c", 'PATH=$PATH:/usr/sbin:/sbin ip link set lo up && "$@"; exit $?', "sh"];
  const { status, error } = spawnSync("unshare", [...namespaces, ...init, ...process.argv], {
    stdio: "inherit",
    env: { ...process.env, [insideVariable]: "1" },
  });
  if (error !== undefined) console.error(`Cannot create a network namespace: ${error.message}`);
  return status ?? 1;
}

keepDirectoriesUntilExit();
const printsOnly = process.argv.some((argument) => argument.startsWith("--from"));
if (printsOnly || process.env[insideVariable] === "1")
  await runBench([...comparisons.map(compare), sharedMap, ...pairs.map(compareBuilds)]);
else process.exitCode = runIsolated();
