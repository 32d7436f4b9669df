// A plan says as whom each step runs, and a list of items names stored content by its hash.

import { expect, test } from "vitest";

import { itemsPath, planPath } from "../../../../src/core/spec/group-files.ts";
import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { createPlans } from "../../../../src/engine/groups/plans.ts";
import { range, startGroupCluster } from "../../../support/group-cluster.ts";

const refused = { code: "FIELD_INVALID", message: expect.stringContaining("uses the path") };

test.for([itemsPath, planPath("a".repeat(64))])("no retry or schedule uploads %s", async (path) => {
  const lab = await startGroupCluster(["rabbit"], { slots: 0 });
  await lab.apply("flow", '[steps.one]\ncommand = "true"');
  const files = [await lab.upload(path, "[]")];
  for (const group of [{ type: "flow" }, range(2)]) {
    const { id } = await lab.submit(group);
    await lab.at((control) => control.cancel(id));
    const retry = lab.at((control) =>
      control.retry(id, "test", false, undefined, { edit: { files } }),
    );
    await expect(retry).rejects.toMatchObject(refused);
  }
  const task = { type: "flow", environment: {}, tags: [], files };
  const definition = { ...scheduleDefaults, when: "@every 1h", task };
  await expect(
    lab.at((control) => control.setSchedule("flow", { definition }, "test")),
  ).rejects.toMatchObject(refused);
});

test("a file that has only the path of a plan is not read as that plan", async () => {
  const plan = "a".repeat(64);
  const files = [{ path: planPath(plan), sha256: "b".repeat(64), sizeBytes: 2 }];
  await expect(createPlans({}).of({ files, workflow: { plan } })).rejects.toMatchObject({
    code: "FILES_GONE",
  });
});
