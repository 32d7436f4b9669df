import { expect, test } from "vitest";

import { userFieldFlags } from "../../../../src/cli/flags/user-fields.ts";
import { policyFlags } from "../../../../src/cli/schedule/policy-flags.ts";
import { loadType } from "../../../../src/config/task-type/load-type.ts";
import { userFieldViewNames } from "../../../../src/core/spec/user-fields.ts";

const tables = {
  type: 'command = "a"',
  step: '[steps.a]\ncommand = "a"',
  schedule: 'command = "a"\n[[schedule]]\nwhen = "@daily"',
};

function problemsIn(table: string, line: string): string {
  const { problems } = loadType("job", Buffer.from(`${tables[table]}\n${line}`));
  return problems.map(({ message }) => message).join("\n");
}

test.each([
  ["type", "retries", "mean retry.attempts? It counts the first"],
  ["type", "pool", "mean concurrency.pool?"],
  ["type", "image", "mean container.image?"],
  ["type", "--expose", "mean ports?"],
  ["type", "notifyAfterFailures", "mean notify.after_failures?"],
  ["type", "OOM-Policy", "mean oom_policy?"],
  ["type", "dir", "mean cwd?"],
  ["type", "[retry]\ncwd", "above the first table"],
  ["step", "depends", "mean needs?"],
  ["schedule", "cron", "mean when?"],
  ["step", "pool", "mean concurrency.pool?"],
  ["step", "memory", "mean resources.memory?"],
  ["step", "depends-on", "mean needs?"],
  ["step", "nodes", "mean gang?"],
  ["step", "notify-on", "notify.on applies to the whole workflow"],
  ["schedule", "retry", "mean retries?"],
  ["schedule", "container", "mean image?"],
  ["schedule", "start", "mean start_at?"],
  ["schedule", "file", "files_to_include"],
])("in a %s, %s gets the right key", (table, key, advice) => {
  expect(problemsIn(table, `${key} = 1`)).toContain(advice);
});

test.each(Object.keys(tables))("a %s takes each flag and field, or says what to write", (table) => {
  const flags = { ...userFieldFlags, ...(table === "schedule" && policyFlags) };
  for (const key of [...Object.keys(flags), ...userFieldViewNames])
    expect(problemsIn(table, `${key} = 1`)).not.toContain("or use one of");
});
