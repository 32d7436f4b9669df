/**
 * Goal: a step with `if = "no_failure"` passes steps that a condition skipped, and nothing else.
 * Method: whole engines in virtual time. A step's command is only its label.
 */
import { expect, test } from "vitest";

import { startGroupCluster } from "../../../support/group-cluster.ts";

const alone = ["rabbit"];
const release = `environment.optional = [{ name = "MIGRATE" }]
[steps]
test = { command = "test" }
migrate = { command = "migrate", needs = ["test"], only_if = { MIGRATE = "yes" } }
deploy = { command = "deploy", needs = ["migrate"], if = "no_failure" }`;

test("it passes a skipped step, but not a failure above that step", async () => {
  const { script, workflow, ended, retry, labels, step, runsOf } = await startGroupCluster(alone);
  script.test = { exits: [1] };
  const run = await ended(await workflow(release));
  expect(await step(run, "deploy")).toMatchObject({
    if: "no_failure",
    state: "SKIPPED",
    reason: "migrate did not succeed",
  });
  script.test = {};
  expect((await ended(await retry(run))).state).toBe("SUCCESS");
  expect(labels()).toEqual(["test", "test", "deploy"]);
  expect(runsOf("deploy")[0].environment).not.toHaveProperty("BLANKET_RUN_STATE");
});

test("a run that is stopped does not run it", async () => {
  const { script, workflow, ended, labels } = await startGroupCluster(alone);
  script.slow = { runMs: 60_000 };
  const run = await workflow(`run_timeout = "5s"
${release}
slow = { command = "slow", needs = ["migrate"], if = "no_failure", allow_failure = true }
last = { command = "last", needs = ["slow"], if = "no_failure" }`);
  expect((await ended(run)).state).toBe("TIMEDOUT");
  expect(labels().toSorted()).toEqual(["deploy", "slow", "test"]);
});

test("what may stand above it", async () => {
  const { script, apply, workflow, ended, steps, step, at, started } =
    await startGroupCluster(alone);
  Object.assign(script, { lint: { exits: [1] }, "part/b": { exits: [1] } });
  await apply("inner", release);
  const never = 'only_if = { MODE = "never" }';
  const join = 'command = "join", if = "no_failure"';
  const run = await workflow(`environment.optional = [{ name = "MODE" }]
[steps]
lint = { command = "lint", allow_failure = true }
undo = { command = "undo", needs = ["lint"], if = "failure" }
sub = { type = "inner" }
list = { command = "list", ${never} }
many = { command = "many", each = ["a"], outputs = ["o"], ${never} }
part = { command = "part", each = ["a", "b"] }
ask = { command = "ask", approve = "Go?" }
passed = { ${join}, needs = ["lint", "undo", "sub", "list", "many"], wait_for = "check" }
follower = { command = "follower", if = "no_failure", needs = ["list"], each.follow = "part" }
idleFollower = { ${join}, each.follow = "many" }
idleReader = { ${join}, each = { step = "list", file = "items" } }
unmet = { ${join}, needs = ["list"], ${never} }
afterFollower = { ${join}, needs = ["follower"] }
afterRejection = { ${join}, needs = ["ask"] }`);
  await started("join");
  await at((control) => control.answer(run.id, { isApproved: false, by: "test" }));
  await ended(run);
  expect(await steps(run)).toMatchObject({
    passed: "SUCCESS",
    afterFollower: "SKIPPED",
    afterRejection: "SKIPPED",
  });
  expect((await step(run, "follower")).reason).toBe("skipped only in part: 1 succeeded, 1 skipped");
  expect((await step(run, "idleFollower")).reason).toBe("many did not run");
  expect((await step(run, "idleReader")).reason).toBe("list did not run");
  expect((await step(run, "unmet")).reason).toMatch(/only if MODE/);
});

test("a run with it requires its feature", async () => {
  const { apply, submit } = await startGroupCluster(["rabbit"]);
  await apply("flow", release);
  expect((await submit({ type: "flow" })).requires).toContain("precise-retries");
});
