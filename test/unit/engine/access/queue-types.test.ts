import { expect, test } from "vitest";

import { submitMessage } from "../../../../src/plugins/queue/submit-message.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

test.each([{ type: "other" }, { type: "job", cwd: "/" }])(
  "a queue's rejection of %j names its types setting",
  async (task) => {
    const cluster = await startVirtualCluster({ rabbit: {} });
    const verdict = await cluster.ask("rabbit", async (control) => {
      await control.applyType({ name: "job", toml: 'command = "true"' }, "test");
      const queue = {
        name: "jobs",
        publishesOutcomes: false,
        control: control.restrictedTo(["job"]),
      };
      return submitMessage(queue, { id: "1", task }, async () => undefined);
    });
    const reason = expect.stringContaining("plugins.jobs.types");
    expect(verdict).toEqual({ kind: "rejected", code: "SCOPE_EXCEEDED", reason });
  },
);
