/**
 * Goal: Blanket makes of a job script what Slurm does.
 * Method: the same script under the real sbatch, on a node, and through that node's driver.
 */
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, describe, it } from "vitest";

import { parseSubmission } from "../../src/contract/rest/submission.ts";
import { skipUnless } from "../support/needs.ts";
import { startTestNode } from "../support/node.ts";
import { shell } from "../support/shell.ts";
import { useSystem } from "../support/systems/box.ts";
import { canRunSlurm, startSlurm } from "../support/systems/slurm.ts";

const arrayScript = `#!/bin/bash -e
#SBATCH -J "two words"   # the name
#SBATCH --partition=main --output=/dev/null
#SBATCH --time=0-1 --mem=200M
#SBATCH --cpus-per-task 2
#SBATCH --ntasks=1
#SBATCH --gres=gpu:1
#SBATCH --array=02-08:3%2
#SBATCH --export=ALL,SEED=7
cd "$SLURM_SUBMIT_DIR"
[ "$SLURM_JOB_ID" -gt 0 ] && [ "$SLURM_ARRAY_JOB_ID" -gt 0 ] && [ -d "$TMPDIR" ]
for name in JOB_NAME ARRAY_TASK_{ID,COUNT,MIN,MAX,STEP} CPUS_PER_TASK CPUS_ON_NODE NTASKS NNODES \\
  JOB_NUM_NODES PROCID LOCALID NODEID MEM_PER_NODE GPUS_ON_NODE; do
  echo "$name=$(printenv "SLURM_$name")"
done >"part-$SLURM_ARRAY_TASK_ID"
echo "$1 $SEED $FROM_CALLER \${#CUDA_VISIBLE_DEVICES} $(cat input)" >>"part-$SLURM_ARRAY_TASK_ID"
`;

describe("job scripts", { concurrent: true }, () => {
  skipUnless(canRunSlurm(), "needs the box and Slurm");
  const slurm = useSystem(startSlurm);
  let node;
  beforeAll(async () => {
    const config = join(slurm().directory, "node.toml");
    const resources = "[resources]\ncpus = 4\ngpus = 2\n";
    writeFileSync(config, `slots = 2\n${resources}[slurm]\npoll_interval = 0.5\n`);
    const args = ["--config", config, "--listen", "127.0.0.1:0"];
    node = await startTestNode({ args, environment: slurm().environment });
  });
  afterAll(() => node.dispose());

  /** Runs the line in a new directory with this `job.sh`. Returns the files that it then has. */
  async function filesAfter(line, script) {
    const directory = mkdtempSync(join(slurm().directory, "work-"));
    writeFileSync(join(directory, "job.sh"), script);
    writeFileSync(join(directory, "input"), "frogs");
    const environment = { ...slurm().environment, BLANKET_URL: node.url, FROM_CALLER: "pea" };
    const { code, err } = await shell(`cd ${directory} && ${line}`, environment);
    if (code !== 0) throw new Error(`${line}: ${err}`);
    const read = (name) => [name, readFileSync(join(directory, name), "utf8")];
    return Object.fromEntries(readdirSync(directory).map(read));
  }

  it("an array gives the same files as under sbatch", { tags: ["smoke"] }, async ({ expect }) => {
    // `sbatch --wait` would poll ever more rarely.
    const sbatch = `id=$(sbatch --parsable job.sh first) &&
      while [ -n "$(squeue -hj "$id")" ]; do sleep 0.2; done`;
    const [real, own] = await Promise.all([
      filesAfter(sbatch, arrayScript),
      filesAfter("blanket submit ./job.sh first --wait", arrayScript),
    ]);
    expect(Object.keys(real)).toEqual(["input", "job.sh", "part-2", "part-5", "part-8"]);
    expect(own).toEqual(real);
  });

  it("gives those files through the driver too", async ({ expect }) => {
    const [own, driven] = await Promise.all(
      ["", "--driver slurm"].map((flags) =>
        filesAfter(`blanket submit ./job.sh first --wait ${flags}`, arrayScript),
      ),
    );
    expect(driven).toEqual(own);
  });

  it("a job has its own variables, the caller's, and shows Slurm none", async ({ expect }) => {
    const script = `#!/bin/sh\n#SBATCH -t 1
      echo "$FROM_CALLER \${PATH##*:} $SLURM_NNODES" >seen
      { scontrol -dd show job $SLURM_JOB_ID; scontrol write batch_script $SLURM_JOB_ID -; } >shown`;
    const line = "PATH=$PATH:/own SLURM_NNODES=9 blanket submit job.sh --driver slurm --wait";
    const { seen, shown } = await filesAfter(line, script);
    expect(seen).toBe("pea /own 1\n");
    expect(shown).not.toContain("FROM_CALLER");
  });

  it("the driver passes on the site's options and several tasks", async ({ expect }) => {
    const script = `#!/bin/sh\n#SBATCH -p main -n 3 --comment=frogs
      srun printenv SLURM_PROCID | sort >ranks; squeue -hj $SLURM_JOB_ID -o '%P %k' >job`;
    expect(await filesAfter("blanket submit job.sh --driver slurm --wait", script)).toMatchObject({
      ranks: "0\n1\n2\n",
      job: "main frogs\n",
    });
  });

  it.for([
    "-t 90 -c 3 --mem-per-cpu=100",
    "--time=1:01 --mem=1G",
    "--time=1-2:03 --job=a#b",
    "-t2:3:4 -J 'a # b' --gpus=2 --cpus-per-gpu=2",
    "-J first\n#SBATCH -J a\\#b\n #SBATCH -J indented\ntrue\n#SBATCH -J late",
  ])("reads %j as sbatch does", async (options, { expect }) => {
    const script = `#!/bin/sh\n#SBATCH -t 1 -J x\n#SBATCH ${options}\n`;
    const { job } = await filesAfter(
      `id=$(sbatch --parsable --hold job.sh) && squeue -hj "$id" -o '%j|%l' >job && scancel "$id"`,
      script,
    );
    const [name, limit] = job.trim().split("|");
    const [seconds, minutes, hours = 0, days = 0] = limit.split(/[-:]/).map(Number).toReversed();
    expect(parseSubmission({ type: "bash_task", jobScript: script })).toMatchObject({
      name,
      timeoutMs: (((days * 24 + hours) * 60 + minutes) * 60 + seconds) * 1_000,
    });
  });
});
