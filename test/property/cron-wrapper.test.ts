/** Goal: a wrapper gives back exactly its job, and never hides text that was added to it. */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { unwrapJob, wrapJob } from "../../src/core/schedule/cron-wrapper.ts";

const seed = Number(process.env["BLANKET_SEED"] ?? 1);
const numRuns = Number(process.env["BLANKET_RUNS"] ?? 300);
const unit = fc.constantFrom(
  ..."a'\\ -=\n\"$".split(""),
  "'\\''",
  " <<<",
  "#!/bin/sh -e\n",
  "#!",
  '"$SHELL" -c ',
);
const text = fc.string({ unit });
const jobs = fc.record({
  command: text,
  variables: fc.dictionary(fc.constantFrom("PATH", "BASH_ENV", "DEFAULT_COMMAND"), text),
  input: fc.option(text, { nil: undefined }),
  user: fc.option(text, { nil: undefined }),
  startsAtHome: fc.boolean(),
});

test("unwrapping is the strict inverse of wrapping", async () => {
  const added = fc.constantFrom(" && b", "\nb", " >log", "'b'", "\n");
  const property = fc.property(jobs, added, (job, more) => {
    expect(unwrapJob(wrapJob(job))).toEqual(job);
    expect(unwrapJob(wrapJob(job) + more)).toBeUndefined();
  });
  await fc.assert(property, { seed, numRuns });
});

test("the wrapper of the releases is read", () => {
  const guard = `[ "$(id -un)" = 'ada' ] || { echo 'this job must run as the user ada' >&2; exit 126; }`;
  expect(
    unwrapJob(`${guard}; cd && exec /usr/bin/env 'PATH=/bin' "$SHELL" -c ' -a' <<<'b'`),
  ).toEqual({
    command: "-a",
    variables: { PATH: "/bin" },
    input: "b",
    user: "ada",
    startsAtHome: true,
  });
});
