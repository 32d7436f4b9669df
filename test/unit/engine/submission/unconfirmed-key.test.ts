/**
 * Goal: a keyed task that is only on this node is not acknowledged (I8).
 * Method: the keyed submitter, with a claim that fails after the draft has become a local record,
 * as it does when a move of the key space adopts it.
 */
import { createHash, randomBytes } from "node:crypto";

import { expect, it } from "vitest";

import { givenHash } from "../../../../src/engine/submission/submission-spec.ts";
import { createKeyedSubmitter } from "../../../../src/engine/submission/submit-keyed.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

const hash = (data) => createHash("sha256").update(data).digest("hex");

it("a task that no quorum has accepted is undecided", async () => {
  const cluster = await startVirtualCluster({ rabbit: {} });
  const { id } = await cluster.submit("rabbit", 10, { key: "weekly" });
  const { origin, decided } = cluster.machines.rabbit.disk().get("task", id);
  let adopted;
  const submitter = createKeyedSubmitter({
    ports: {
      hash,
      random: { bytes: randomBytes },
      clock: Date,
    },
    options: { nodeId: origin },
    session: { phase: "ready", boot: 1, seq: 1 },
    replica: { live: () => undefined, fetch: async () => adopted },
    pendingSubmissions: { reasonFor: () => undefined },
    votes: { contextFor: () => ({ self: origin, goneHas: () => false }) },
    keySpace: { voters: () => ({ voters: [origin] }) },
    expiredKeys: { dropIfExpired: async () => undefined },
    async claimKey(_voters, draft) {
      adopted = draft;
      return { kind: "held", reason: "a quorum of voters has not confirmed it yet" };
    },
  });
  const submission = { type: "plain", environment: {}, tags: [], files: [], key: "weekly" };
  const spec = { ...decided.spec, givenHash: givenHash(hash, submission) };
  const submitted = submitter.submit(id, { submission, spec });
  await expect(submitted).rejects.toMatchObject({ code: "TASK_UNDECIDED" });
});
