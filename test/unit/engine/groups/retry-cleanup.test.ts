/** Goal: a cleanup cannot undo the work of the retry that follows it. */
import { expect, test } from "vitest";

import { range, startGroupCluster, trio } from "../../../support/group-cluster.ts";

const fragile = 'command = "migrate"\ncleanup.command = "restore"';

test.for(["an array", "a step", "a nested step"])(
  "the retry of %s is refused until its cleanup has ended",
  async (kind) => {
    const { apply, script, submit, workflow, ended, retry, started, job } =
      await startGroupCluster(trio);
    await apply("fragile", fragile);
    await apply("inner", '[steps]\nup = { type = "fragile" }');
    script["migrate"] = { exits: [1] };
    script["migrate/1"] = { exits: [1] };
    script["restore"] = { runMs: 60_000 };
    script["restore/1"] = { runMs: 60_000 };
    const other = await ended(await job("other", range(1)));
    const type = kind === "a step" ? "fragile" : "inner";
    const group = await ended(
      kind === "an array"
        ? await submit({ type: "fragile", ...range(1) })
        : await workflow(`[steps]\nup = { type = "${type}" }`),
    );
    const refusal = await retry(group).catch((error) => error);
    expect(refusal).toMatchObject({ code: "TRANSITION_ILLEGAL" });
    const cleanup = await started(kind === "an array" ? "restore/1" : "restore");
    expect(refusal.details).toMatchObject({ cleanup: cleanup.id });
    await expect(retry(other)).rejects.not.toHaveProperty("details.cleanup");
    await ended(cleanup);
    expect(await retry(group)).toMatchObject({ id: group.id });
  },
);
