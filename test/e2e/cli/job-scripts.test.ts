/** Goal: a script with `#SBATCH` or `#PBS` lines runs as it asks, through every command. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "vitest";

import { createCli } from "../../support/cli.ts";
import { startTestNode } from "../../support/node.ts";
import { pageText } from "../../support/printed-commands.ts";
import { shell } from "../../support/shell.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

let node;
let cli;

beforeAll(async () => {
  node = await startTestNode();
  cli = createCli(node.url);
});

afterAll(() => node.dispose());

/** Returns a function that runs a line in a new directory with these scripts. */
async function directoryWith(scripts) {
  const directory = await tempDirectory();
  mkdirSync(join(directory, "jobs"));
  for (const [name, text] of Object.entries(scripts))
    writeFileSync(join(directory, name), text, { mode: name.endsWith(".sh") ? 0o755 : 0o644 });
  return (line) => shell(`cd ${directory} && ${line}`, { BLANKET_URL: node.url });
}

const shown = async (task) => JSON.parse(await cli.output("show", task, "--json"));

it("does what the guide prints", async () => {
  const guide = pageText("docs/job-scripts.md");
  const type = await directoryWith({ "job.sh": /```bash\n([^]*?)```/.exec(guide)[1] });
  const general = (text) => text.replaceAll(/^[\da-f]{8} | in [\d.]+m?s/gm, "");
  for (const [, line, output] of guide.matchAll(/^\$ (.*)\n((?:[^$`].*\n)*)/gm)) {
    const { code, out } = await type(`${line} 2>&1`);
    expect(code, out).toBe(0);
    for (const part of output.split("…\n")) expect(general(out)).toContain(general(part));
  }
});

it("follows the lines of a script that `run` starts, here or in an upload", async () => {
  const lines = ["#!/bin/bash", "#SBATCH --time=24:00:00 --array=1-2", "echo $SLURM_ARRAY_TASK_ID"];
  const type = await directoryWith({ "jobs/job.sh": lines.join("\n") });
  for (const words of [
    "--here -d -- jobs/job.sh",
    "-f jobs/job.sh --pack 2 -- ./job.sh",
    "-f . --max-parallel 1 -- 'cd jobs && bash job.sh'",
  ]) {
    expect(await type(`blanket run --follow ${words}`)).toMatchObject({ code: 0, out: "1\n2\n" });
    expect(await shown("last")).toMatchObject({ timeout: 86_400 });
  }
  const ignored = "-e BLANKET_JOB_SCRIPT=none --dry-run -f . -- jobs/job.sh";
  expect((await type(`blanket run ${ignored}`)).out).toBe("jobs/job.sh\n");
  const [member] = (await cli.output("ps", "-q", "--group", "last")).split("\n");
  expect((await shown(member)).requires).toContain("job-scripts");
});

it("queues a copy with its arguments, and retries only the same lines", async () => {
  const lines = ["#PBS -N copy -l walltime=60", 'echo "$1 $WORD"; cat $PBS_NODEFILE'];
  const type = await directoryWith({ job: lines.join("\n") });
  const queued = "WORD=pea blanket submit job -q --in 1h -- -n >id";
  const started = "blanket edit copy --in 0s >/dev/null; blanket logs -f copy";
  const edit = (change) => `sed -i '${change}' job`;
  expect(await type(`${queued}; ${edit("s/echo/echo new/")}; ${started}`)).toMatchObject({
    out: "-n pea\nlocalhost\n",
  });
  expect((await type("blanket retry last -f job --follow")).out).toBe("new -n pea\nlocalhost\n");
  const changed = await type(`${edit("s/=60/=90/")}; blanket retry last -f job`);
  expect(changed).toMatchObject({ code: 2, err: expect.stringContaining("#PBS") });
});

it("does not run a script in a directory with the options of its earlier lines", async () => {
  const script = "#!/bin/sh\n#SBATCH -t 5\necho old";
  const type = await directoryWith({ "job.sh": script });
  await type("blanket schedule add edited @yearly --cwd . -- ./job.sh; sed -i s/old/new/ job.sh");
  expect((await type("blanket schedule run edited --follow")).out).toBe("new\n");
  await type("sed -i s/5/6/ job.sh");
  for (const line of ["retry last", "schedule run edited"]) {
    expect((await type(`blanket ${line} --follow`)).out).toBe("");
    expect(await shown("last")).toMatchObject({
      state: "ERROR",
      reason: expect.stringContaining("#SBATCH"),
    });
  }
});

it("keeps the members that succeeded if only the original of the script was edited", async () => {
  const lines = [
    "#SBATCH -a 1-2",
    "echo $SLURM_ARRAY_TASK_ID >>runs",
    "[ $SLURM_ARRAY_TASK_ID = 1 ]",
  ];
  const type = await directoryWith({ "job.sh": lines.join("\n") });
  await type("blanket submit job.sh --wait; echo true >>job.sh; blanket retry last --wait");
  expect((await type("sort runs")).out).toBe("1\n2\n2\n");
});

it("tells a script that changes its directory where it was submitted", async () => {
  const type = await directoryWith({ "job.sh": "#SBATCH -D jobs\nls $SLURM_SUBMIT_DIR; ls" });
  expect((await type("blanket submit job.sh")).code).toBe(2);
  expect((await type("blanket submit job.sh --cwd jobs --follow")).out).toBe("job.sh\njobs\n");
});

it("gives a schedule the script's options, and refuses other lines in an edit", async () => {
  const type = await directoryWith({
    "job.sh": "#!/bin/sh\n#SBATCH -t 5 -p gpu\necho $SLURM_NNODES",
  });
  const added = await type("blanket schedule add night @yearly -f job.sh -- ./job.sh");
  expect(added).toMatchObject({ code: 0, err: expect.stringContaining("--partition=gpu") });
  expect((await type("blanket schedule run night --follow")).out).toBe("1\n");
  expect(await shown("last")).toMatchObject({ timeout: 300 });
  const edited = await type("sed -i s/5/6/ job.sh; blanket schedule edit night -f job.sh");
  expect(edited.code).toBe(2);
});

it("gives a restricted token nothing through a script that its fields could not get", async () => {
  const words = ["create", "--name", "bot", "--scope", "submit", "--types", "bash_task"];
  const BLANKET_TOKEN = (await cli.blanket("token", ...words)).out.trim();
  const command = "#!/bin/sh\n#SBATCH --export=LD_PRELOAD=x\ntrue";
  const run = (line) => cli.start(["run", "--", line], { BLANKET_TOKEN }).ended;
  expect((await run("true")).code).toBe(0);
  expect(await run(command)).toMatchObject({ code: 5 });
});
