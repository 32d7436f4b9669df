/**
 * Goal: frames survive any chunking, ports never collide, and only Ctrl-] d detaches.
 * Method: seeded random frames, garbage, port lists and keys.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { createKeyFilter } from "../../src/cli/enter/detach-keys.ts";
import { limits } from "../../src/core/limits.ts";
import {
  choosePorts,
  fixedPorts,
  portResources,
  portsProblem,
  portVariables,
} from "../../src/core/resources/ports.ts";
import {
  createFrameSplitter,
  decodeFrame,
  encodeFrame,
  type Frame,
  withLength,
} from "../../src/core/stream/frames.ts";

const runs = {
  seed: Number(process.env["BLANKET_SEED"] ?? 41),
  numRuns: Number(process.env["BLANKET_RUNS"] ?? 200),
};

const cuts = fc.array(fc.nat(12));
function chunked(bytes: Uint8Array, sizes: readonly number[]): readonly Uint8Array[] {
  let at = 0;
  return [...sizes.map((size) => bytes.subarray(at, (at += size))), bytes.subarray(at)];
}

const text = fc.string({ unit: "binary" });
const size = { columns: fc.nat(0xff_ff), rows: fc.nat(0xff_ff) };
const frame: fc.Arbitrary<Frame> = fc.oneof(
  fc.record({ kind: fc.constantFrom("data", "stderr"), bytes: fc.uint8Array({ maxLength: 300 }) }),
  fc.record(
    {
      kind: fc.constantFrom("open"),
      terminal: fc.record(size),
      environment: fc.dictionary(text, text),
      offset: fc.maxSafeNat(),
      command: text,
    },
    { requiredKeys: ["kind"] },
  ),
  fc.record({ kind: fc.constantFrom("ready"), offset: fc.maxSafeNat() }),
  fc.record({ kind: fc.constantFrom("resize"), ...size }),
  fc.record({ kind: fc.constantFrom("end", "ping") }),
  fc.record({ kind: fc.constantFrom("exit"), exitCode: fc.nat(255), reason: text }),
  fc.record({
    kind: fc.constantFrom("error"),
    code: fc.constantFrom("STREAM_REFUSED"),
    message: text,
  }),
);

test("frames round-trip under any chunking", async () => {
  await fc.assert(
    fc.property(fc.array(frame), cuts, (frames, sizes) => {
      const bytes = new Uint8Array(Buffer.concat(frames.map(withLength)));
      const split = createFrameSplitter();
      expect(chunked(bytes, sizes).flatMap((chunk) => split(chunk))).toEqual(frames);
      expect(frames.map(encodeFrame).map(decodeFrame)).toEqual(frames);
    }),
    runs,
  );
});

const fields = ["bytes", "terminal", "environment", "offset", "columns", "rows", "code", "message"];
const oddControl = fc
  .tuple(
    fc.constantFrom("open", "ready", "resize", "end", "exit", "error", "data", "constructor"),
    fc.dictionary(fc.constantFrom(...fields), fc.jsonValue({ maxDepth: 1 }), { maxKeys: 2 }),
  )
  .map(([name, rest]) => Buffer.from(`\0${JSON.stringify({ ...rest, kind: name })}`));
const garbage = fc.oneof(
  fc.uint8Array(),
  fc.json().map((json) => Buffer.from(`\0${json}`)),
  oddControl,
);

function orMalformed<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    expect(error).toMatchObject({ code: "BODY_MALFORMED" });
    return undefined;
  }
}

test("garbage is BODY_MALFORMED, or a frame that the next hop reads the same", async () => {
  await fc.assert(
    fc.property(garbage, cuts, (message, sizes) => {
      const split = createFrameSplitter();
      orMalformed(() => chunked(message, sizes).map((chunk) => split(chunk)));
      const read = orMalformed(() => decodeFrame(new Uint8Array(message)));
      if (read !== undefined) expect(decodeFrame(encodeFrame(read))).toEqual(read);
    }),
    runs,
  );
});

test("a length beyond the limit is refused before its bytes arrive", () => {
  expect(orMalformed(() => createFrameSplitter()(Uint8Array.of(127, 0, 0, 0)))).toBeUndefined();
});

const portNumber = fc.integer({ min: 20_000, max: 20_020 });
const port = fc
  .tuple(fc.stringMatching(/^[abA][-_a]?$/), fc.option(portNumber), fc.constantFrom("", ":shared"))
  .map(([name, fixed, shared]) => (fixed === null ? name : `${name}=${fixed}`) + shared);

test("ports are accepted exactly if their variables and numbers differ", async () => {
  await fc.assert(
    fc.property(fc.array(port, { maxLength: 5 }), (ports) => {
      const named = Object.fromEntries(ports.map((each) => [each.replace(/[=:].*/, ""), 1]));
      const fixed = fixedPorts(ports);
      const areDistinct =
        Object.keys(portVariables(named)).length === ports.length &&
        new Set(fixed).size === fixed.length;
      expect(portsProblem(ports) === undefined).toBe(areDistinct);
    }),
    runs,
  );
  const invalid = ["", "80", "a=", "a=0", "a=080", "a=65536", "a=1=2", "a\n", "é", "a".repeat(33)];
  invalid.push(":shared", "a:", "a:open", "a:shared=1", "a:shared:shared");
  expect(invalid.filter((each) => portsProblem([each]) === undefined)).toEqual([]);
  const most = Array.from({ length: limits.portsMax }, (_, at) => `p${at}=${65_535 - at}`);
  expect(portsProblem(most)).toBeUndefined();
  expect(portsProblem([...most, "more"])).toContain("at most");
});

test("a chosen port is in the range, and nobody else has it", async () => {
  const valid = fc.array(port, { maxLength: 5 }).filter((all) => portsProblem(all) === undefined);
  const taken = fc.array(fc.oneof(portNumber, fc.integer({ min: 29_990, max: 29_999 })));
  const start = fc.integer({ min: -10, max: 20 }).map((at) => ((at + 10_000) % 10_000) / 10_000);
  await fc.assert(
    fc.property(valid, taken, taken, start, (ports, used, listening, random01) => {
      const chosen = choosePorts(ports, { used: portResources(used), listening }, random01);
      expect(new Set(Object.values(chosen)).size).toBe(ports.length);
      for (const [name = "", fixed] of ports.map((each) =>
        each.replace(":shared", "").split("="),
      )) {
        expect(String(chosen[name])).toMatch(fixed ?? /^2\d{4}$/);
        if (fixed === undefined) expect([...used, ...listening]).not.toContain(chosen[name]);
      }
    }),
    runs,
  );
});

test("only Ctrl-] d detaches, however the keys arrive", async () => {
  const prefix = "\u001D";
  const key = fc.constantFrom(prefix + prefix, `${prefix}x`, `${prefix}D`, "d", "\u0003", "é");
  await fc.assert(
    fc.property(fc.array(key), fc.boolean(), cuts, (keys, detaches, sizes) => {
      let isDetached = false;
      const filter = createKeyFilter(() => (isDetached = true));
      const typed = Buffer.from(keys.join("") + (detaches ? `${prefix}dlost` : ""));
      const passed = chunked(typed, sizes).flatMap((chunk) => (isDetached ? [] : [filter(chunk)]));
      const meant = keys.map((each) => (each === prefix + prefix ? prefix : each)).join("");
      expect([Buffer.concat(passed).toString(), isDetached]).toEqual([meant, detaches]);
    }),
    runs,
  );
});
