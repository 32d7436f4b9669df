/**
 * Goal: a preview shows what a submission would run, fails as it would, and creates no task.
 * Method: a whole engine in virtual time.
 */
import { expect, test } from "vitest";

import type { Submission } from "../../../../src/core/spec/submission.ts";
import { range, startGroupCluster } from "../../../support/group-cluster.ts";

async function start() {
  const cluster = await startGroupCluster(["rabbit"]);
  const preview = (fields: Partial<Submission>, types?: readonly string[]) =>
    cluster.at((control) =>
      (types ? control.restrictedTo(types) : control).previewSubmission(
        { type: "flow", environment: {}, tags: [], files: [], ...fields },
        "test",
      ),
    );
  return { ...cluster, preview };
}

test("a workflow has its items, as far as they are known", async () => {
  const { apply, upload, preview, list, runs } = await start();
  await apply(
    "flow",
    `[steps]
align = { command = "align", each.file = "samples.csv" }
count = { command = "count", each.follow = "align" }
split = { command = "split", needs = ["count"], if = "no_failure" }
part = { command = "part", each = { step = "split", files = "*" } }
after = { command = "after", each.follow = "part" }
keys = { command = "keys", each.variable = "API_KEYS" }`,
  );
  const files = [await upload("samples.csv", "sample\nA\nB\n")];
  const shown = await preview({ files, environment: { API_KEYS: "hunter2,hunter3" } });
  expect(shown.steps).toMatchObject([
    { name: "align", count: 2, items: ["A", "B"] },
    { name: "count", count: 2, needs: ["align"] },
    { name: "split", count: 1, items: [], if: "no_failure" },
    { name: "part", count: null, problem: null },
    { name: "after", count: null, problem: null },
    { name: "keys", count: 2 },
  ]);
  expect(JSON.stringify(shown)).not.toContain("hunter");
  expect((await preview({})).steps[0].problem).toContain("no file samples.csv");
  expect([await list({}), runs]).toEqual([[], []]);
});

test("a plain type has its command, and the errors of a submission", async () => {
  const { apply, preview, submit } = await start();
  await apply(
    "flow",
    `command = "greet {{.WHO}} {{.TOKEN}}"
environment.required = [{ name = "WHO" }]
environment.default = [{ name = "TOKEN", value = "hunter2" }]`,
  );
  const environment = { WHO: "ann" };
  const { command, steps } = await preview({ environment, ...range(20) });
  expect([command, steps[0].count, steps[0].items.length]).toEqual(["greet 'ann' '***'", 20, 10]);
  await expect(preview({})).rejects.toMatchObject({ code: "VARIABLE_MISSING" });
  await expect(preview({ environment }, ["plain"])).rejects.toMatchObject({
    code: "SCOPE_EXCEEDED",
  });
  const { id } = await submit({ type: "flow", environment, key: "once" });
  expect((await preview({ environment, key: "once" })).warnings.join()).toContain(id);
  await expect(preview({ environment: { WHO: "bob" }, key: "once" })).rejects.toMatchObject({
    code: "KEY_REUSED",
  });
});
