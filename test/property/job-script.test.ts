/** Goal: each spelling of a directive means the same, and any other line is read or refused. */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { parseSubmission } from "../../src/contract/rest/submission.ts";

const submit = (jobScript) => parseSubmission({ type: "bash_task", jobScript });

const spelled = (short, long, value) =>
  fc.constantFrom(
    `-${short}${value}`,
    `-${short} ${value}`,
    `--${long}=${value}`,
    `--${long}\t"${value}"`,
    `--${long.slice(0, -1)} '${value}'`,
  );

test("every spelling gives the same task", async () => {
  const count = fc.integer({ min: 1, max: 500 });
  const job = fc.tuple(count, count).chain(([cpus, last]) =>
    fc.record({
      cpus: fc.constant(cpus),
      last: fc.constant(last),
      options: fc.tuple(spelled("c", "cpus-per-task", cpus), spelled("a", "array", `0-${last}`)),
      between: fc.constantFrom(" ", "\n#SBATCH ", ' # it\'s "-c 9"\n\n# note\n#SBATCH\t'),
      start: fc.constantFrom("", "\uFEFF", "#!/bin/bash -l\n", "\n\n"),
      ending: fc.constantFrom("\n", "\r\n"),
    }),
  );
  await fc.assert(
    fc.property(job, ({ cpus, last, options, between, start, ending }) => {
      const text = `${start}#SBATCH ${options.join(between)}\ntrue\n`.replaceAll("\n", ending);
      expect(submit(text)).toMatchObject({
        resources: { cpus: cpus * 1_000 },
        array: { items: { ranges: [[0, last, 1]] } },
        warnings: [],
      });
    }),
  );
});

test("any line gives whole numbers, or an error that names it", async () => {
  const unit = fc.constantFrom(
    ..."-l -t -a -c -n -N -v -W -pe --mem --gres --export --constructor"
      .split(" ")
      .map((one) => ` ${one} `),
    ..."nodes select ppn mem walltime h_rt gpu smp __proto__ 0 1 99999999 G".split(" "),
    ..."=:,+-%.'\"\\#$ ".split(""),
  );
  const line = fc.tuple(fc.constantFrom("#SBATCH", "#PBS", "#$"), fc.string({ unit }));
  await fc.assert(
    fc.property(line, ([prefix, options]) => {
      let task;
      try {
        task = submit(`#!/bin/sh\n${prefix} ${options}\ntrue`);
      } catch (error) {
        expect(error).toMatchObject({ code: "FIELD_INVALID", details: { line: 2 } });
        return;
      }
      const numbers = [task.timeoutMs ?? 0, ...Object.values(task.resources ?? {})];
      expect(numbers.filter((number) => !Number.isSafeInteger(number) || number < 0)).toEqual([]);
    }),
  );
});
