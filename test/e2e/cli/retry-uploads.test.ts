/**
 * Goal: a user who has fixed an uploaded script is told how to retry with the fix.
 *
 * @module-tag smoke
 */
import { expect, onTestFinished, test } from "vitest";

import { startTestNode } from "../../support/node.ts";
import { shell } from "../../support/shell.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

test("the advice after a failed sweep sends its uploads again", async () => {
  const node = await startTestNode();
  onTestFinished(() => node.dispose());
  const place = await tempDirectory();
  const type = (line: string) => shell(`cd ${place}; ${line}`, { BLANKET_URL: node.url });
  const adviceIn = ({ err }) => /blanket retry .*/.exec(err)?.[0];

  const run = "blanket run --name sweep --array 1-2 -f go.sh --wait -- sh go.sh {}";
  const advice = adviceIn(await type(`echo 'exit 1' > go.sh; ${run}`));
  expect(advice).toMatch(/ -f go\.sh$/);
  const unfixed = await type("echo true > go.sh; blanket retry sweep --wait");
  expect(unfixed).toMatchObject({ code: 1, err: expect.stringContaining("as last sent") });
  expect(await type(`${advice} --wait`)).toMatchObject({ code: 0 });
});

test("the advice leaves out uploaded items, which -f cannot replace", async () => {
  const node = await startTestNode();
  onTestFinished(() => node.dispose());
  const run = "echo a > a.txt; echo a.txt | blanket run --each - --upload-items --wait -- false {}";
  const { err } = await shell(`cd ${await tempDirectory()}; ${run}`, { BLANKET_URL: node.url });
  expect(err).toMatch(/blanket retry \w+$/m);
});

test("a retried task without uploads does not silence the notice for the next", async () => {
  const node = await startTestNode();
  onTestFinished(() => node.dispose());
  const lines = [
    "echo 'exit 1' > go.sh",
    "blanket run --name bare --wait -- false",
    "blanket run --name sent -f go.sh --wait -- sh go.sh",
    "blanket retry all -y",
  ];
  const script = `cd ${await tempDirectory()}; ${lines.join("; ")}`;
  const { err } = await shell(script, { BLANKET_URL: node.url });
  expect(err).toContain('the upload "go.sh" as last sent');
});
