/**
 * Goal: on the second day of the shipped pipeline, a retry repeats only what has changed.
 * Method: a copy of the example, whose commands also write to a witness file, on one node.
 *
 * @module-tag smoke
 */
import { appendFileSync, cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { createCli } from "../../support/cli.ts";
import { startTestNode } from "../../support/node.ts";

test("each change to the sample-sheet example starts only the tasks that it affects", async () => {
  const directory = mkdtempSync(join(tmpdir(), "blanket-sheet-"));
  const node = await startTestNode();
  onTestFinished(async () => {
    await node.dispose();
    rmSync(directory, { recursive: true });
  });
  const cli = createCli(node.url);
  const at = (path: string) => join(directory, path);
  for (const path of ["samples", "samples.csv"])
    cpSync(join("task-types", path), at(path), { recursive: true });
  const example = readFileSync("task-types/samples_example.toml", "utf8");
  const witnessed = example.replaceAll(
    /\[steps\.(\w+)\][^]*?command = '''\n/g,
    `$&echo $1 \${sample-} >> ${at("witness")}\n`,
  );
  writeFileSync(at("pipeline.toml"), witnessed);
  const editSheet = (edit: (text: string) => string) =>
    writeFileSync(at("samples.csv"), edit(readFileSync(at("samples.csv"), "utf8")));

  /** Applies the files as they are now, and returns what the command has started. */
  async function startsOf(...words: string[]): Promise<string> {
    writeFileSync(at("witness"), "");
    await cli.output("apply", at("pipeline.toml"));
    expect(await cli.blanket(...words, "--wait")).toMatchObject({ code: 0 });
    return readFileSync(at("witness"), "utf8").trim().split("\n").toSorted().join(", ");
  }
  const retry = () => startsOf("retry", "batch");
  const reportOf = async (name: string) =>
    (await cli.blanket("logs", name, "--step", "report")).out;
  expect((await startsOf("submit", "pipeline", "--name", "batch")).split(", ")).toHaveLength(9);

  writeFileSync(at("samples/skin.txt"), "ACGTAC\n");
  editSheet((text) => text.replace("\n", "\nskin,10,samples/skin.txt\n"));
  expect(await retry()).toBe("count skin, merge, report, simulate skin");

  appendFileSync(at("samples/report.awk"), 'END { print "second version" }\n');
  expect(await retry()).toBe("report");

  appendFileSync(at("samples/heart.txt"), "ACGTAC\n");
  expect(await retry()).toBe("count heart, merge, report, simulate heart");

  editSheet((text) => text.replace(/^liver.*\n/m, ""));
  expect(await retry()).toBe("merge, report");

  await startsOf("submit", "pipeline", "--name", "fresh");
  const [retried, fresh] = [await reportOf("batch"), await reportOf("fresh")];
  expect(retried).toMatch(/skin.*heart.*lung.*second version/s);
  expect(retried).toBe(fresh);
});
