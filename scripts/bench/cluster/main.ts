import { runBench } from "../run-bench.ts";
import { badNode } from "./bad-node.ts";
import { five, serf, ten } from "./crowd.ts";
import { cutCable } from "./cut-cable.ts";
import { dataSets } from "./data/data-sets.ts";
import { crossings, data, loopbackData, smallFileData } from "./data/data.ts";
import { evacuation } from "./evacuation.ts";
import { machines } from "./machines.ts";
import { pools } from "./pools.ts";
import { reconcile } from "./reconcile.ts";
import { members } from "./scale/members.ts";
import { manyNodes } from "./scale/nodes.ts";
/**
 * Benchmarks clusters of real nodes, all on this machine.
 *
 *     npm run bench:cluster -- [--quick] [--only throughput,five] [--markdown] [--from FILE]
 *                              [--against DIRECTORY] [--sizes 10,50]
 */
import { taskCost } from "./scale/task-cost.ts";
import { sharedAccepted } from "./shared-accepted.ts";
import { sharedLatency } from "./shared-latency.ts";
import { sharedWork } from "./shared-work.ts";
import { streams } from "./streams.ts";
import { voterChanges } from "./voter-changes.ts";

await runBench([
  sharedWork,
  sharedLatency,
  sharedAccepted,
  pools,
  five,
  cutCable,
  data,
  loopbackData,
  smallFileData,
  crossings,
  dataSets,
  streams,
  serf,
  ten,
  taskCost,
  reconcile,
  evacuation,
  voterChanges,
  badNode,
  machines,
  members,
  manyNodes,
]);
