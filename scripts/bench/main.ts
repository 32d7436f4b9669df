/**
 * Benchmarks one real node over REST and compares the results with their budgets.
 *
 *     npm run bench -- [--quick] [--only throughput,latency] [--markdown] [--from FILE]
 */
import { accepted } from "./accepted.ts";
import { checkpoints, preemption } from "./checkpoints.ts";
import { packagedPs } from "./client-package.ts";
import { allocation } from "./drivers/allocation.ts";
import { containerOverhead } from "./drivers/container.ts";
import { pluginRate } from "./drivers/plugin-rate.ts";
import { slurmPolling } from "./drivers/slurm-polling.ts";
import { followLatency } from "./follow-latency.ts";
import { footprint } from "./footprint.ts";
import { dependents } from "./groups/dependents.ts";
import { gangStart } from "./groups/gang-start.ts";
import { largeArray } from "./groups/large-array.ts";
import { memberRate } from "./groups/member-rate.ts";
import { movedRows } from "./groups/moved-rows.ts";
import { packedSize } from "./groups/packed-size.ts";
import { readResults } from "./groups/read-results.ts";
import { sealedArray } from "./groups/sealed-array.ts";
import { split } from "./groups/split.ts";
import { stepScaling } from "./groups/step-scaling.ts";
import { backup } from "./growth/backup.ts";
import { growth } from "./growth/growth.ts";
import { kept } from "./growth/kept.ts";
import { keeperStarts } from "./keeper-starts.ts";
import { latency } from "./latency.ts";
import { overload } from "./load/overload.ts";
import { memory } from "./memory.ts";
import { maskedOutput, output } from "./output.ts";
import { keptCard } from "./placement/kept-card.ts";
import { planTime } from "./placement/plan-time.ts";
import { trace } from "./placement/trace.ts";
import { psStart } from "./ps-start.ts";
import { asPerson, privateLists } from "./resources/as-person.ts";
import { hours } from "./resources/hours.ts";
import { idleGpus } from "./resources/idle-gpus.ts";
import { liveUsage } from "./resources/live-usage.ts";
import { owners } from "./resources/owners.ts";
import { sampling } from "./resources/sampling.ts";
import { sizedPicks } from "./resources/sized-picks.ts";
import { runBench } from "./run-bench.ts";
import { schedules } from "./schedules.ts";
import { throughput } from "./throughput.ts";
import { scheduleList } from "./web/schedules.ts";
import { web } from "./web/web.ts";

await runBench([
  throughput,
  latency,
  followLatency,
  accepted,
  keeperStarts,
  output,
  maskedOutput,
  psStart,
  packagedPs,
  memory,
  footprint,
  growth,
  kept,
  backup,
  sizedPicks,
  owners,
  hours,
  trace,
  planTime,
  keptCard,
  schedules,
  overload,
  largeArray,
  packedSize,
  sealedArray,
  memberRate,
  readResults,
  dependents,
  stepScaling,
  movedRows,
  split,
  checkpoints,
  preemption,
  gangStart,
  liveUsage,
  sampling,
  idleGpus,
  asPerson,
  privateLists,
  containerOverhead,
  slurmPolling,
  pluginRate,
  allocation,
  web,
  scheduleList,
]);
