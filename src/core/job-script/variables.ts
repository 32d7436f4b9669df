// The variables that a job script expects from its batch system.
// @see docs/job-scripts-reference.md#variables

import { type BatchSystem, jobSystemOf } from "../driver/batch.ts";
import { amountOf, millicoresPerCpu } from "../resources/resources.ts";
import type { Range } from "../spec/array.ts";
import type { TaskSpec } from "../spec/spec.ts";
import type { Submission } from "../spec/submission.ts";
import type { Environment } from "../task-type/environment.ts";

type Fact = number | string | undefined;
/** For each fact, the names of its variables in each system. */
type Names<Facts> = Readonly<Record<keyof Facts, Partial<Record<BatchSystem, string>>>>;

/** Known at submission. The members of an array have neither its name nor its range. */
export interface SubmittedFacts {
  readonly name: Fact;
  readonly tasks: Fact;
  readonly tasksPerNode: Fact;
  readonly cpusPerTask: Fact;
  readonly count: Fact;
  readonly first: Fact;
  readonly last: Fact;
  readonly step: Fact;
}

const submittedNames: Names<SubmittedFacts> = {
  name: { slurm: "SLURM_JOB_NAME", pbs: "PBS_JOBNAME", sge: "JOB_NAME" },
  tasks: { slurm: "SLURM_NTASKS SLURM_NPROCS" },
  tasksPerNode: { slurm: "SLURM_NTASKS_PER_NODE" },
  cpusPerTask: { slurm: "SLURM_CPUS_PER_TASK" },
  count: { slurm: "SLURM_ARRAY_TASK_COUNT" },
  first: { slurm: "SLURM_ARRAY_TASK_MIN", sge: "SGE_TASK_FIRST" },
  last: { slurm: "SLURM_ARRAY_TASK_MAX", sge: "SGE_TASK_LAST" },
  step: { slurm: "SLURM_ARRAY_TASK_STEP", sge: "SGE_TASK_STEPSIZE" },
};

export function rangeFacts(ranges: readonly Range[] = []) {
  const lengths = ranges.map(([from, to, step]) => Math.floor((to - from) / step) + 1);
  const isKnown = ranges.length > 0;
  return {
    count: isKnown ? lengths.reduce((sum, length) => sum + length) : undefined,
    first: ranges[0]?.[0],
    last: ranges.at(-1)?.[1],
    step: ranges.length > 1 ? 1 : ranges[0]?.[2],
  };
}

export function submittedVariables(system: BatchSystem, facts: SubmittedFacts): Environment {
  return variablesOf(system, submittedNames, facts);
}

/** A real job has these too, but they describe the job that Blanket's driver has made. */
const scriptNames = {
  directory: { slurm: "SLURM_SUBMIT_DIR", pbs: "PBS_O_WORKDIR", sge: "SGE_O_WORKDIR SGE_CWD_PATH" },
  arrayId: { slurm: "SLURM_ARRAY_JOB_ID", pbs: "PBS_ARRAY_ID" },
  index: { slurm: "SLURM_ARRAY_TASK_ID", pbs: "PBS_ARRAYID PBS_ARRAY_INDEX", sge: "SGE_TASK_ID" },
};

/** The variable with the directory from which a job was submitted. */
export function submitDirectoryVariable(system: BatchSystem): string {
  return scriptNames.directory[system].replace(/ .*/, "");
}

const jobNames = {
  id: { slurm: "SLURM_JOB_ID SLURM_JOBID", pbs: "PBS_JOBID" },
  sharedId: { sge: "JOB_ID" },
  cpus: {
    slurm: "SLURM_CPUS_ON_NODE SLURM_JOB_CPUS_PER_NODE",
    pbs: "NCPUS PBS_NUM_PPN PBS_NP",
    sge: "NSLOTS",
  },
  reservedCpus: { slurm: "SLURM_CPUS_PER_TASK" },
  gpus: { slurm: "SLURM_GPUS_ON_NODE SLURM_GPUS_PER_NODE" },
  megabytes: { slurm: "SLURM_MEM_PER_NODE" },
  nodes: { slurm: "SLURM_JOB_NUM_NODES SLURM_NNODES", pbs: "PBS_NUM_NODES", sge: "NHOSTS" },
  rank: { slurm: "SLURM_NODEID SLURM_PROCID" },
  localRank: { slurm: "SLURM_LOCALID" },
  tasks: { slurm: "SLURM_TASKS_PER_NODE" },
  hosts: { slurm: "SLURM_JOB_NODELIST SLURM_NODELIST SLURMD_NODENAME" },
  nodeFile: { pbs: "PBS_NODEFILE" },
};

type JobSpec = Pick<TaskSpec, "environment" | "driver" | "cwd" | "member" | "resources">;

/** For an attempt in `directory`. The task's own variables replace these. */
export function jobVariables(spec: JobSpec, id: string, directory: string): Environment {
  const system = jobSystemOf(spec.environment);
  if (system === undefined) return {};
  const { member, cwd = directory } = spec;
  const index = member?.gang ? undefined : member?.index;
  const sharedId = numberOf(member?.group ?? id);
  const ofScript = { directory: cwd, arrayId: index === undefined ? undefined : sharedId, index };
  const variables = variablesOf(system, scriptNames, ofScript);
  if (spec.driver === system) return variables;
  // Like Slurm's, the ids of an array's members follow that of the array.
  const ownId = index === undefined ? sharedId : (sharedId + 1 + index) % 2 ** 32;
  const facts = { id: ownId, sharedId, ...resourceFacts(spec), ...placeFacts(spec, directory) };
  return { ...variablesOf(system, jobNames, facts), ...variables };
}

/** Scripts calculate with a job's id, and use it as a seed of 32 bits. */
function numberOf(id: string): number {
  return Number.parseInt(id.slice(0, 8), 16);
}

function resourceFacts({ resources }: JobSpec) {
  const cpus = Math.ceil(amountOf(resources, "cpus") / millicoresPerCpu);
  return {
    cpus: cpus || 1,
    reservedCpus: cpus || undefined,
    gpus: amountOf(resources, "gpus") || undefined,
    megabytes: Math.floor(amountOf(resources, "memory") / 2 ** 20) || undefined,
  };
}

/** MPI and PyTorch connect to these hosts, and a node's name need not resolve. */
function placeFacts({ member, environment }: JobSpec, directory: string) {
  const size = member?.gang?.size;
  return {
    nodes: size ?? 1,
    rank: size === undefined ? 0 : member?.index,
    localRank: 0,
    tasks: environment["SLURM_NTASKS_PER_NODE"] ?? 1,
    hosts: size === undefined ? "localhost" : undefined,
    nodeFile: size === undefined ? `${directory}/blanket.nodefile` : undefined,
  };
}

/** Shell code, for the command's first line, that writes the file of `$PBS_NODEFILE`. */
export function nodeFileCode(spec: JobSpec): string {
  const isNeeded = jobSystemOf(spec.environment) === "pbs" && spec.driver !== "pbs";
  if (!isNeeded || spec.member?.gang) return "";
  return `(while [ $((PBS_NP -= 1)) -ge 0 ]; do echo localhost; done) >"$PBS_NODEFILE" || exit; `;
}

const defaults = { slurm: { TMPDIR: "/tmp" }, pbs: {}, sge: { SGE_TASK_ID: "undefined" } };

/** Any other source of variables replaces these. */
export function defaultJobVariables({ environment, driver }: JobSpec): Environment {
  const system = jobSystemOf(environment);
  return system === undefined || system === driver ? {} : defaults[system];
}

/** Blanket sets these whenever the system would, so a script can rely on them as it does there. */
export function knownVariables(
  system: BatchSystem,
  { array, gang }: Pick<Submission, "array" | "gang">,
) {
  const { hosts, nodeFile, ...others } = jobNames;
  const hasOtherItems = array !== undefined && array.items.kind !== "range";
  const tables = [
    scriptNames,
    others,
    hasOtherItems ? {} : submittedNames,
    gang ? {} : { hosts, nodeFile },
  ];
  const rows = tables.flatMap((table) => Object.values<Names<{ one: Fact }>["one"]>(table));
  return rows.flatMap((row) => row[system]?.split(" ") ?? []);
}

function variablesOf<Facts>(
  system: BatchSystem,
  names: Names<Facts>,
  facts: Readonly<Record<keyof Facts, Fact>>,
): Environment {
  const entries = (Object.keys(names) as (keyof Facts)[]).flatMap((fact) => {
    const value = facts[fact];
    if (value === undefined) return [];
    return names[fact][system]?.split(" ").map((name) => [name, String(value)]) ?? [];
  });
  return Object.fromEntries(entries);
}
