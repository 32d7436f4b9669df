/**
 * Goal: nodes understand each other, and a newer one is told from a broken one.
 * Method: one message of each kind through the codec, whole, changed and cut; any bytes at all.
 */
import { array, assert, nat, property } from "fast-check";
import { describe, expect, it, test } from "vitest";

import { pack } from "../../../../src/contract/records/message-pack.ts";
import { decodeFrame, encodeFrame } from "../../../../src/contract/wire/frames.ts";
import { deltas, messages } from "../../../support/messages.ts";

/** `message` with each part of the kind `kind` turned into something else. */
function changed(message: unknown, kind: string, change: object): unknown {
  const text = JSON.stringify(message, (_name, part: unknown) =>
    typeof part === "object" && part !== null && "kind" in part && part.kind === kind
      ? { ...part, ...change }
      : part,
  );
  return JSON.parse(text);
}

describe("a frame", () => {
  test.each(messages.map((message) => [JSON.stringify(message).slice(0, 80), message]))(
    "comes back as it was: %s",
    (_name, message) => {
      const decoded = decodeFrame(encodeFrame(message));
      expect(decoded).toStrictEqual({ kind: "message", value: message, unknownDeltas: 0 });
    },
  );

  it("keeps fields that this version does not know", () => {
    const later = { kind: "news", number: 1, deltas: [], colour: "green" } as const;
    expect(decodeFrame(pack(later))).toMatchObject({ kind: "message", value: later });
  });

  it.each(["member", "ping", "question", "fetch", "answer", "busy"])(
    "is unknown where it has something else in the place of the kind %s",
    (kind) => {
      const newer = messages.filter((message) => JSON.stringify(message).includes(`"${kind}"`));
      for (const message of newer) {
        expect(decodeFrame(pack(changed(message, kind, { kind: "newer" })))).toEqual({
          kind: "unknown",
        });
      }
      expect(newer).not.toHaveLength(0);
    },
  );

  it("of news loses what this version does not know, and keeps the rest", () => {
    const newer = { kind: "newer", id: 7 };
    const news = { kind: "news", number: 3, deltas: [newer, ...deltas, newer] };
    const value = { ...news, deltas };
    expect(decodeFrame(pack(news))).toEqual({ kind: "message", value, unknownDeltas: 2 });
  });

  it.each([
    ["no message", 7],
    ["a message without a kind", { number: 1 }],
    ["a field of another type", { kind: "news", number: "1", deltas: [] }],
    [
      "a known delta that breaks its schema",
      { kind: "news", number: 1, deltas: [{ kind: "task" }] },
    ],
    ["a question without its question", { kind: "question", call: 1 }],
  ])("is malformed with %s", (_what, frame) => {
    expect(decodeFrame(pack(frame))).toEqual({ kind: "malformed" });
  });

  it("never makes the reader fail, whatever its bytes", async () => {
    await assert(
      property(array(nat(255)), (bytes) => {
        const { kind } = decodeFrame(Uint8Array.from(bytes));
        expect(["message", "unknown", "malformed"]).toContain(kind);
      }),
    );
  });

  it("is not made of what breaks its schema", () => {
    const broken = { kind: "news", number: Number.NaN, deltas: [] } as const;
    expect(() => encodeFrame(broken)).toThrow(expect.objectContaining({ code: "INTERNAL" }));
  });
});
