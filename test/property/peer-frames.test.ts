/**
 * Goal: nothing that comes over the control stream harms a node: bytes that are no frame are told
 * apart from those of a newer version, and a member that says what it likes, within the schema or
 * not, neither stops a node nor keeps it from its work.
 * Method: frames made from the schema of frames, with odd values in any place; as bytes that are
 * flipped or cut, and as messages of a member that the test plays, to whole engines.
 */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";

import type { JsonSchema } from "../../src/contract/openapi/json-schema.ts";
import { pack } from "../../src/contract/records/message-pack.ts";
import { decodeEnvelope, encodeEnvelope } from "../../src/contract/wire/envelope.ts";
import { peerMessage } from "../../src/contract/wire/frame-schemas.ts";
import { decodeFrame, encodeFrame } from "../../src/contract/wire/frames.ts";
import type { PeerMessage } from "../../src/core/peer/message.ts";
import { valueLike } from "../support/schema-arbitrary.ts";
import { startVirtualCluster } from "../support/virtual-cluster.ts";

const runs = Number(process.env["BLANKET_RUNS"] ?? 300);
const seed = Number(process.env["BLANKET_SEED"] ?? 7);
/** A literal is a choice of one. */
const schema = JSON.parse(JSON.stringify(peerMessage), (_key, value: unknown) =>
  typeof value === "object" && value !== null && "const" in value ? { enum: [value.const] } : value,
) as JsonSchema;
const anyFrame = valueLike(schema);

describe("bytes of a frame", () => {
  it("are a message that can be sent again, or are refused", async () => {
    const damage = fc.record({ at: fc.nat(), flip: fc.nat(255), cut: fc.nat(8) });
    const unharmed = fc.constant({ at: 0, flip: 0, cut: 0 });
    let messages = 0;
    await fc.assert(
      fc.property(anyFrame, fc.oneof(damage, unharmed), (frame, { at, flip, cut }) => {
        const whole = pack(frame);
        const bytes = whole.slice(0, whole.length - cut);
        if (bytes.length > 0) bytes[at % bytes.length] = (bytes[at % bytes.length] ?? 0) ^ flip;
        const decoded = decodeFrame(bytes);
        if (decoded.kind !== "message") return;
        messages += 1;
        expect(decodeFrame(encodeFrame(decoded.value))).toMatchObject({ kind: "message" });
      }),
      { numRuns: runs },
    );
    expect(messages).toBeGreaterThan(0);
  });
});

it("a gossip envelope keeps its content, and is refused if it is cut short", async () => {
  const envelopes = fc.record({
    from: fc.string(),
    shouldForward: fc.boolean(),
    frame: fc.uint8Array().map((bytes) => Buffer.from(bytes)),
  });
  await fc.assert(
    fc.property(envelopes, fc.nat(), (envelope, cut) => {
      const bytes = Buffer.from(encodeEnvelope(envelope));
      expect(decodeEnvelope(bytes)).toEqual({ ...envelope });
      expect(decodeEnvelope(bytes.subarray(0, cut % bytes.length))).toBeUndefined();
    }),
    { numRuns: runs, seed },
  );
});

/** What a message is about, down to its innermost kind. */
function kindOf(message: PeerMessage): string {
  switch (message.kind) {
    case "member":
      return message.message.kind;
    case "question":
      return message.question.kind;
    case "answer":
      return `answer ${message.answer.kind}`;
    case "news":
      return "news";
  }
}

describe("a member that says anything", () => {
  it("does not keep others from their work", async () => {
    const cluster = await startVirtualCluster({ ada: {}, bob: {} });
    const stranger = await cluster.stranger("ada");
    const ada = cluster.machines.ada.nodeId();
    const said = new Set<string>();
    for (const saying of await fc.sample(anyFrame, { numRuns: 10 * runs, seed })) {
      const decoded = decodeFrame(pack(saying));
      if (decoded.kind !== "message") continue;
      if (stranger.send(ada, decoded.value)) said.add(kindOf(decoded.value));
      await cluster.pass(20);
    }
    expect(said.size).toBeGreaterThan(20);
    const { id } = await cluster.submit("ada", 10);
    await cluster.reaches("bob", id, "SUCCESS");
  });
});
