/** Goal: a job script's lines become options, are named as not followed, or are refused. */
import { describe, expect, it } from "vitest";

import { parseSchedule, patchSchedule } from "../../../../src/contract/rest/schedule.ts";
import { parseSubmission } from "../../../../src/contract/rest/submission.ts";
import { scriptsRunBy } from "../../../../src/core/job-script/find.ts";
import { jobVariables } from "../../../../src/core/job-script/variables.ts";

const gib = 2 ** 30;
const prefixes = { slurm: "#SBATCH", pbs: "#PBS", sge: "#$" };

/** `options` has one line for each `;`. */
function scriptOf(options, system = "slurm", body = "true") {
  const lines = options.split(";").map((line) => `${prefixes[system]} ${line.trim()}`);
  return ["#!/bin/bash", ...lines, body, ""].join("\n");
}

function submit(jobScript, fields = {}) {
  const environment = { DEFAULT_COMMAND: "./job.sh", ...fields.environment };
  return parseSubmission({ type: "bash_task", jobScript, ...fields, environment });
}

function refusalOf(...given) {
  try {
    return submit(...given);
  } catch ({ code, details, message }) {
    return { code, line: details.line, message };
  }
}

const range = (...ranges) => ({ items: { kind: "range", ranges } });

describe("followed options", () => {
  it.for([
    ["slurm", "-J 'my run'  # a comment", { name: "my run" }],
    ["slurm", "--job=x;--job-name y", { name: "y" }],
    ["slurm", "--time=90", { timeoutMs: 90 * 60_000 }],
    ["slurm", "-t 1:30", { timeoutMs: 2 * 60_000 }],
    ["slurm", "-t24:00:00", { timeoutMs: 24 * 3_600_000 }],
    ["slurm", "--time=1-2", { timeoutMs: 26 * 3_600_000 }],
    ["slurm", "--time=0-2:30", { timeoutMs: 150 * 60_000 }],
    ["slurm", "--time=UNLIMITED", { timeoutMs: 0 }],
    ["slurm", "--gres=gpu", { resources: { gpus: 1 } }],
    ["slurm", "--gres=gpu:1080ti", { resources: { gpus: 1 } }],
    ["slurm", "--gres=tmp:9G,gpu:a100:2", { resources: { gpus: 2 } }],
    ["slurm", "-G 2 --cpus-per-gpu=3", { resources: { gpus: 2, cpus: 6_000 } }],
    ["slurm", "--gpus-per-task=2;--mem-per-gpu=1G", { resources: { gpus: 2, memory: 2 * gib } }],
    ["slurm", "--mem-per-cpu=512;-c 4", { resources: { cpus: 4_000, memory: 2 * gib } }],
    ["slurm", "--ntasks=1 --ntasks-per-node=16 -c 2", { resources: { cpus: 2_000 } }],
    ["slurm", "-N 1-4 -n1 --mem=96GB", { resources: { memory: 96 * gib } }],
    ["slurm", "--array=001-010:3%2", { array: { ...range([1, 10, 3]), maxParallel: 2 } }],
    ["slurm", "-a 7,0", { array: range([0, 0, 1], [7, 7, 1]) }],
    ["pbs", "-l walltime=90", { timeoutMs: 90_000 }],
    ["pbs", "-lwalltime=1:00:00:00", { timeoutMs: 24 * 3_600_000 }],
    [
      "pbs",
      "-l nodes=1:ppn=4:gpus=1, pmem=1gb",
      { resources: { cpus: 4_000, gpus: 1, memory: 4 * gib } },
    ],
    [
      "pbs",
      "-l select=1:ncpus=2:mem=2gb:ngpus=1",
      { resources: { cpus: 2_000, gpus: 1, memory: 2 * gib } },
    ],
    ["pbs", "-J 0-8:4;-W max_run_subjobs=2", { array: { ...range([0, 8, 4]), maxParallel: 2 } }],
    [
      "sge",
      "-V -cwd -pe smp 4;-l h_vmem=2G,mem_free=.5G",
      { resources: { cpus: 4_000, memory: 8 * gib } },
    ],
    ["sge", "-l h_rt=2::;-N a", { timeoutMs: 7_200_000, name: "a" }],
    ["sge", "-t 1-9:2 -tc 3", { array: { ...range([1, 9, 2]), maxParallel: 3 } }],
  ])("%s: %s", ([system, options, expected]) => {
    const task = submit(scriptOf(options, system));
    expect(Object.fromEntries(Object.keys(expected).map((key) => [key, task[key]]))).toEqual(
      expected,
    );
  });

  it("sets variables below the task's own", () => {
    const script = scriptOf("--export=ALL,A=1,B=2");
    expect(submit(script, { environment: { B: "3" } }).environment).toMatchObject({
      A: "1",
      B: "3",
    });
  });

  it("names an exported variable only if the task lacks it", () => {
    const here = { cwd: "/home/ada", sealedEnvironment: { A: "1" } };
    expect(submit(scriptOf("--export=A"), here).warnings).toEqual([]);
    expect(submit(scriptOf("--export=A")).warnings).toEqual([expect.stringContaining("-e A")]);
  });

  it("lets each field override its line, and null remove a resource", () => {
    const script = scriptOf("-J a -t 5 -c 2 --mem-per-cpu=1G --gres=gpu:1 -a 1-9%2");
    const resources = { cpus: 8, gpus: null };
    const task = submit(script, { name: "b", timeout: 0, resources, array: { range: "3" } });
    expect(task).toMatchObject({ name: "b", timeoutMs: 0 });
    expect(task.resources).toEqual({ cpus: 8_000, memory: 8 * gib });
    expect(task.array).toEqual(range([3, 3, 1]));
  });

  it("reads a command that is itself a job script, also as Windows saves it", () => {
    const DEFAULT_COMMAND = `\uFEFF${scriptOf("-t 5").replaceAll("\n", "\r\n")}`;
    expect(submit(undefined, { environment: { DEFAULT_COMMAND } }).timeoutMs).toBe(300_000);
  });
});

describe("lines that do not count", () => {
  it("names the site's options", () => {
    const { warnings } = submit(scriptOf("-p gpu -A lab;-o out;--gres=gpu:v100:1;--no-requeue"));
    expect(warnings).toEqual([
      expect.stringMatching(
        /--partition=gpu, --account=lab, --output=out, the GPU type v100 \S+ \S+$/,
      ),
    ]);
  });

  it("ignores what sbatch ignores, and says so", () => {
    const task = submit(
      "#!/bin/sh\n##SBATCH -c 9\n #SBATCH -c 8\n#SBATCH -t 1\nset -e\n#SBATCH -c 7",
    );
    expect(task).not.toHaveProperty("resources");
    expect(task.warnings).toEqual([expect.stringContaining("lines 3, 6")]);
  });

  it.for([
    "#!/bin/sh\nsbatch <<END\n#SBATCH -N 2\nEND\n",
    "#!/bin/sh\n#$PYTHON -m train\n# #SBATCH -N 2\n#PBS is not used here\ntrue",
  ])("takes %j for a plain script", (text) => {
    expect(submit(text)).toEqual(submit(undefined));
  });

  it("reads the lines for the driver in a script for two systems", () => {
    const script = "#PBS -N of-pbs\n#SBATCH -J of-slurm\ntrue";
    expect(submit(script).name).toBe("of-slurm");
    expect(submit(script, { driver: "pbs" }).name).toBe("of-pbs");
  });

  it("leaves the command of a stored schedule alone until an edit replaces it", () => {
    const environment = { DEFAULT_COMMAND: scriptOf("-N 2") };
    const stored = { when: "@daily", task: { type: "bash_task", environment } };
    const edit = (patch) => parseSchedule(patchSchedule(stored, patch)).task;
    expect(edit({ paused: true }).environment).toEqual(environment);
    const task = { environment: { DEFAULT_COMMAND: scriptOf("-t 1") } };
    expect(edit({ task }).timeoutMs).toBe(60_000);
  });

  it("ignores all of them on request", () => {
    const environment = { BLANKET_JOB_SCRIPT: "none" };
    expect(submit(scriptOf("-N 2"), { environment })).toEqual(submit(undefined, { environment }));
  });
});

describe("refused options", () => {
  it.for([
    ["slurm", "-n 4 -c 2", "--cpus 8", { resources: { cpus: 8 } }],
    ["slurm", "--nodes=2", "--nodes 2 --gang", { gang: 2 }],
    ["slurm", "-N 2 --ntasks-per-node=3", "--cpus 6", { resources: { cpus: 6 } }],
    ["slurm", "-d afterok:12", "--after", { afterAny: ["a"] }],
    ["slurm", "--begin=16:00", "--at", { notBefore: "2030-01-01" }],
    ["slurm", "--chdir=/scratch", "--cwd", { cwd: "/srv" }],
    ["slurm", "--gres=shard:1", "--gpus", { resources: { gpus: 0.5 } }],
    ["pbs", "-l select=2:ncpus=4+1:ncpus=1", "--nodes 3 --gang", { gang: 3 }],
    ["pbs", "-W depend=afterok:1,afterany:2", "--after", { after: ["a"] }],
    ["sge", "-pe openmpi 16", "--cpus 16", { resources: { cpus: 4 } }],
    ["sge", "-hold_jid first", "--after", { after: ["a"] }],
  ])("%s: %s needs %s", ([system, options, flags, fields]) => {
    const script = scriptOf(options, system);
    expect(refusalOf(script)).toEqual({
      code: "FIELD_INVALID",
      line: 2,
      message: expect.stringContaining(flags),
    });
    expect(submit(script, fields).type).toBe("bash_task");
  });

  it("does not take the directory of --here for a replacement", () => {
    const here = { cwd: "/home/ada", sealedEnvironment: { BLANKET_CWD_ID: "1:2:3" } };
    expect(refusalOf(scriptOf("-D /scratch"), here)).toMatchObject({ line: 2 });
    expect(submit(scriptOf("-D /home/ada/"), here).cwd).toBe("/home/ada");
  });

  it.for([
    ["--cpu-per-task=4", "--cpus-per-task"],
    ["--cpus=4", "--cpus-per-gpu"],
    ["–time=5", "not an option"],
    ["--time = 5", '"="'],
    ["--time=1h", '"1h"'],
    ["-c $N", "not expanded"],
    ["--mem", "lacks"],
    ["-J 'open", "quote"],
    ["--array=9-1", "backwards"],
    ["-J last", "--name"],
    ["hetjob", "separate"],
    ["-v ".repeat(301), "300 options"],
  ])("%# of the invalid lines", ([options, cause]) => {
    expect(refusalOf(scriptOf(`-t 1;${options}`))).toMatchObject({
      line: 3,
      message: expect.stringContaining(cause),
    });
  });

  it("refuses other lines for a task that has its options already", () => {
    const { environment } = submit(scriptOf("-t 1"));
    expect(submit(scriptOf("-t 1", "slurm", "false"), { environment })).not.toHaveProperty(
      "timeoutMs",
    );
    expect(refusalOf(scriptOf("-t 2"), { environment })).toMatchObject({ code: "FIELD_INVALID" });
    const exported = { environment: submit(scriptOf("--export=A=1")).environment };
    expect(refusalOf(scriptOf("--export=A=2"), exported)).toMatchObject({ code: "FIELD_INVALID" });
  });
});

describe("commands that need the batch system", () => {
  it.for([
    ["slurm", "time srun -u python train.py"],
    ["slurm", 'rm -r "$SLURM_TMPDIR"/*'],
    ["slurm", "out=runs/${SLURM_JOB_PARTITION}"],
    ["slurm", "tar -x -f $SLURM_TMPDIR/a.tar"],
    ["pbs", "cd $TMPDIR"],
    ["sge", "mpirun -machinefile $PE_HOSTFILE a.out"],
  ])("%s: %s", ([system, body]) => {
    const script = scriptOf(system === "slurm" ? "-J a" : "-N a", system, body);
    expect(refusalOf(script)).toMatchObject({ code: "FIELD_INVALID", line: 3 });
    expect(submit(script, { driver: system }).name).toBe("a");
  });

  it.for([
    "# srun python train.py",
    "echo on $SLURM_JOB_PARTITION",
    "cd ${SLURM_TMPDIR:-/tmp}",
    "SLURM_TMPDIR=$(mktemp -d); cd $SLURM_TMPDIR",
    'if [ -n "$SLURM_RESTART_COUNT" ]; then resume $SLURM_RESTART_COUNT; fi',
    "train --seed $SLURM_ARRAY_TASK_ID --workers $SLURM_CPUS_PER_TASK",
  ])("accepts %s", (body) => {
    expect(submit(scriptOf("-J a", "slurm", body)).name).toBe("a");
  });

  it("refuses the size of an array whose items are not known yet", () => {
    const script = scriptOf("-J a", "slurm", "split $SLURM_ARRAY_TASK_COUNT");
    expect(refusalOf(script, { array: { each: "list" } })).toMatchObject({ line: 3 });
  });
});

describe("with the system's driver", () => {
  it("passes the site's options on, below the task's own", () => {
    const script = scriptOf("-p gpu -A lab -c 2 --qos=high --site-plugin=1 -o out");
    const driverOptions = { account: "own", options: "--qos=low" };
    const task = submit(script, { driver: "slurm", driverOptions });
    expect(task.driverOptions).toEqual({
      partition: "gpu",
      account: "own",
      options: "--qos=high --site-plugin=1 --qos=low",
    });
    expect(task.resources).toEqual({ cpus: 2_000 });
    expect(task.warnings).toEqual([expect.stringMatching(/: --output=out$/)]);
  });

  it("passes a job of several tasks on as it is written", () => {
    const task = submit(scriptOf("-N 2 -n 8 -c 2 --mem-per-cpu=1G"), { driver: "slurm" });
    expect(task.driverOptions.options).toBe(
      "--nodes=2 --ntasks=8 --cpus-per-task=2 --mem-per-cpu=1G",
    );
    expect(task).not.toHaveProperty("resources");
    expect(task.environment).not.toHaveProperty("SLURM_NTASKS");
  });

  it("passes on no request that a field overrides", () => {
    const fields = { driver: "slurm", resources: { gpus: 2 } };
    expect(submit(scriptOf("--gres=gpu:a100:1"), fields)).not.toHaveProperty("driverOptions");
    const chunks = scriptOf("-l select=2:ngpus=1", "pbs");
    expect(refusalOf(chunks, { ...fields, driver: "pbs" })).toMatchObject({ line: 2 });
  });
});

describe("variables", () => {
  const id = "000000ff-0000";
  const variablesOf = (task, more) => ({
    ...jobVariables({ ...task, ...more }, id, "/results/1"),
    ...task.environment,
  });

  it("divides the CPUs among the tasks of a script that runs once", () => {
    const task = submit(scriptOf("-n 4 -c 2"), { resources: { cpus: 8 } });
    expect(variablesOf(task)).toMatchObject({
      SLURM_JOB_ID: "255",
      SLURM_NTASKS: "4",
      SLURM_CPUS_PER_TASK: "2",
      SLURM_CPUS_ON_NODE: "8",
    });
  });

  it("gives one node the tasks and the memory of two", () => {
    const task = submit(scriptOf("-N 2 --ntasks-per-node=2 --mem=1G"), { resources: { cpus: 4 } });
    expect(task.resources).toEqual({ cpus: 4_000, memory: 2 * gib });
    expect(variablesOf(task)).toMatchObject({ SLURM_NNODES: "1", SLURM_NTASKS: "4" });
  });

  it.for([
    ["slurm", "-n 4", "mpirun ./a", "2"],
    ["slurm", "-n 4", "./a # mpirun", undefined],
    ["pbs", "-l nodes=1:ppn=8", "mpiexec ./a", "1"],
    ["pbs", "-l select=1:ncpus=8:mpiprocs=2", "mpiexec ./a", "4"],
  ])("%s: %s with %s has %s threads in each process", ([system, options, body, threads]) => {
    const task = submit(scriptOf(options, system, body), { resources: { cpus: 8 } });
    expect(task.environment.OMP_NUM_THREADS).toBe(threads);
  });

  it("gives a member of a gang its rank, and neither an index nor a host", () => {
    const member = { group: id, index: 1, gang: { size: 2 } };
    const variables = variablesOf(submit(scriptOf("-N 2"), { gang: 2 }), { member });
    expect(variables).toMatchObject({ SLURM_NNODES: "2", SLURM_PROCID: "1" });
    expect(Object.keys(variables).filter((name) => /ARRAY|NODELIST/.test(name))).toEqual([]);
  });

  it("leaves a real job its own id", () => {
    const task = submit(scriptOf("-a 0-3"), { driver: "slurm" });
    const variables = variablesOf(task, { member: { group: id, index: 0 } });
    expect(variables).toMatchObject({ SLURM_ARRAY_TASK_ID: "0", SLURM_ARRAY_TASK_COUNT: "4" });
    expect(variables).not.toHaveProperty("SLURM_JOB_ID");
  });
});

it.for([
  ["./job.sh a | tee log", ["./job.sh"]],
  ["A=b/c nohup 'my jobs/job 1.sh'", ["my jobs/job 1.sh"]],
  ["cd jobs && /bin/bash -l job.sh", ["jobs/job.sh"]],
  ["sbatch ./job.sh; cat ./job.sh; job.sh", []],
])("finds the scripts that %s runs", ([command, paths]) => {
  expect(scriptsRunBy(command).map(({ path }) => path)).toEqual(paths);
});
