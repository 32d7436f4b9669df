/**
 * Goal: the shipped pipelines get through a member that runs out of memory, an edit and a retry.
 * Method: three real nodes run copies of the examples. Through BASH_ENV, every command records its
 * start, and one member takes 200 MB.
 *
 * @module-tag smoke
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { startTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { shell } from "../support/shell.ts";
import { tempDirectory } from "../support/temp-directory.ts";

const shipped = join(import.meta.dirname, "../../task-types");
let nodes;

beforeAll(async () => {
  nodes = await startTestCluster(
    ["rabbit", "otter", "badger"].map((name) => ({ name, args: ["--slots", "2"] })),
  );
});
afterAll(() => Promise.all(nodes.map((node) => node.dispose())));

/** Applies a copy of `NAME_example` as `NAME`. Each line of shell goes to the next node. */
async function applyExample(name: string, hungry: string) {
  const place = await tempDirectory();
  const hog = "globalThis.kept = Buffer.alloc(200e6, 1); setTimeout(() => {}, 3000)";
  writeFileSync(
    join(place, "hook.sh"),
    `unset BASH_ENV
label="$BLANKET_STEP\${BLANKET_ITEM:+/$BLANKET_ITEM}"
echo "$label" >> ${place}/starts
if [ "$label" = ${hungry} ]; then ${process.execPath} -e '${hog}' || exit; fi\n`,
  );
  let turn = 0;
  async function type(line: string, code = 0): Promise<string> {
    const { url } = nodes[turn++ % nodes.length];
    const ended = await shell(`cd ${place} && ${line}`, { BLANKET_URL: url });
    expect(ended, line).toMatchObject({ code });
    return ended.out.trim();
  }
  await type(
    `cp ${shipped}/${name}_example.toml ${name}.toml && cp -r ${shipped}/samples ${shipped}/samples.csv .`,
  );
  const apply = (edit = "") => type(`sed -i '${edit}' ${name}.toml && blanket apply ${name}.toml`);
  await apply(String.raw`s/^uses = \[/&"$BASH_ENV", /`);
  return {
    type,
    apply,
    submit: (flags = "") => type(`blanket submit -q ${name} -e BASH_ENV=${place}/hook.sh ${flags}`),
    /** The commands that have started since the last call. */
    starts: async () => (await type("cat starts && rm starts")).split("\n"),
    shows: (run: string, text: string) =>
      eventually(`it shows "${text}"`, async () =>
        (await type(`blanket show ${run}`)).includes(text),
      ),
    place,
  };
}

test("the sample sheet pipeline", async () => {
  const { type, apply, submit, starts, place } = await applyExample("samples", "simulate/heart");
  const run = await submit();
  await type(`blanket wait --timeout 60s ${run}`, 1);
  expect(await type(`blanket show ${run}`)).toMatch(/out of memory.*128/);
  expect((await starts()).toSorted()).toEqual([
    "count/liver",
    "count/lung",
    "reference",
    "simulate/heart",
    "simulate/heart",
    "simulate/liver",
    "simulate/lung",
  ]);

  await type("echo kidney,100, >> samples.csv");
  await apply("s/64MB/400MB/");
  await type(`blanket retry ${run} --wait`);
  expect((await starts()).toSorted()).toEqual([
    "count/heart",
    "count/kidney",
    "merge",
    "report",
    "simulate/heart",
    "simulate/kidney",
  ]);
  await type(`blanket get ${run} got --step report --outputs`);
  expect(readFileSync(await type(`find ${place}/got -name report.txt`), "utf8")).toMatch(
    /^liver: \d+ of 1204 .*\nheart: \d+ of 803 .*\nlung: .*\nkidney: .*\n3612 reads in 4 samples\n$/,
  );
}, 120_000);

test("the deployment", async () => {
  const { type, apply, submit, starts, shows } = await applyExample("deploy", "deploy/web2");
  const run = await submit("-e HOSTS=web1,web2,web3");
  await shows(run, "Deploy 1.1 to web1,web2,web3?");
  const [, staging] = /staged in (\S+)/.exec(await type(`blanket logs ${run} --step stage`));
  const unchanged = await submit("-e VERSION=1.0");
  await shows(unchanged, "deploy.max_runs");
  expect([await starts(), existsSync(staging)]).toEqual([["build", "stage"], true]);

  await type(`blanket approve ${run}`);
  await type(`blanket wait --timeout 60s ${run}`, 1);
  await type(`blanket wait --timeout 60s ${unchanged}`);
  expect(await starts()).toEqual(["deploy/web1", "deploy/web2", "teardown", "build", "teardown"]);
  expect(await type(`blanket show ${run}`)).toContain("out of memory");
  expect(existsSync(staging)).toBe(false);

  await apply("s/64MB/400MB/");
  await type(`blanket retry ${run}`);
  await shows(run, `blanket approve`);
  await type(`blanket approve ${run} deploy && blanket wait --timeout 60s ${run}`);
  expect(await starts()).toEqual(["deploy/web3", "deploy/web2", "teardown"]);
  expect(await type(`blanket logs ${run} --step deploy`)).toMatch(
    /web1 has release 1\.1.*web2 has release 1\.1.*web3 has release 1\.1/s,
  );
}, 120_000);
