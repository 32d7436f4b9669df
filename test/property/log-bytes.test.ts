/**
 * Goal: the byte stream returns a log exactly, resumes from any of its positions, and can start at
 * the last lines. Method: random logs in memory, compared with their own bytes.
 */
import * as fc from "fast-check";
import { expect, it } from "vitest";

import { formatLogOrder } from "../../src/core/log/order.ts";
import { readLogBytes } from "../../src/engine/logs/reader.ts";
import { bytePosition, tailPosition } from "../../src/engine/logs/tail.ts";
import { createManualClock } from "../doubles/manual-clock.ts";
import { id } from "../support/values.ts";

const settings = {
  numRuns: Number(process.env["BLANKET_RUNS"] ?? 60),
};

/** Short and very long lines, so that line feeds fall on and around the borders of chunks. */
const logs = fc
  .array(fc.constantFrom("\n", "\r\n", "a", "\xff", "x".repeat(65_535), "y".repeat(65_536)), {
    maxLength: 10,
  })
  .map((parts) => Buffer.from(parts.join(""), "latin1"));

function filesWith(log, hole) {
  return {
    open: () => Promise.resolve(undefined),
    logSize: () => Promise.resolve(log.length),
    logHole: () => Promise.resolve(hole),
    readLog(_id, _stream, offset, bytesMax) {
      const end = hole !== undefined && offset < hole.to ? hole.from : log.length;
      return Promise.resolve(log.subarray(offset, Math.min(end, offset + bytesMax)));
    },
  };
}

function read(files, from, range = {}) {
  const task = { id, isEnded: () => "SUCCESS", newestAttempt: () => 1 };
  const request = { streams: ["stdout"], from, follow: true, signal: new AbortController().signal };
  return Array.fromAsync(
    readLogBytes({ files, clock: createManualClock() }, { ...task, ...request, ...range }),
  );
}

const textOf = (events) =>
  Buffer.concat(events.flatMap(({ bytes }) => bytes ?? [])).toString("latin1");
const tail = (files, lines) => tailPosition(files, { id, streams: ["stdout"], lines });

it("returns the log exactly, and the rest of it from any event's position", async () => {
  const property = fc.property(logs, async (log) => {
    const events = await read(filesWith(log), { stdout: 0, stderr: 0 });
    expect(textOf(events)).toBe(log.toString("latin1"));
    for (const [index, { position }] of events.slice(0, -1).entries()) {
      expect(textOf(await read(filesWith(log), position))).toBe(textOf(events.slice(index + 1)));
    }
  });
  await fc.assert(property, settings);
});

it("starts at the last lines as `tail -n` does", async () => {
  const property = fc.property(logs, fc.nat(6), async (log, count) => {
    const lines = log.toString("latin1").match(/[^\n]*\n|[^\n]+/g) ?? [];
    const expected = count === 0 ? "" : lines.slice(-count).join("");
    const files = filesWith(log);
    expect(textOf(await read(files, await tail(files, count)))).toBe(expected);
  });
  await fc.assert(property, settings);
});

it("reports a cut with its size, also within the last lines", async () => {
  const files = filesWith(Buffer.from("one\ntw#####ree\nfour\n"), { from: 6, to: 11 });
  const events = await read(files, await tail(files, 2));
  expect(events.map(({ kind }) => kind)).toEqual(["bytes", "cut", "bytes", "end"]);
  expect(events[1]).toMatchObject({ stream: "stdout", sizeBytes: 5 });
  expect(textOf(events)).toBe("twree\nfour\n");
});

it("pages backwards through both streams, and past a cut, without a gap or a repeat", async () => {
  const turns = fc.array(fc.tuple(fc.string(), fc.string()), { maxLength: 6 });
  const sizes = fc.integer({ min: 1, max: 30 });
  const property = fc.property(turns, sizes, fc.nat(20), async (writes, sizeBytes, cutAt) => {
    const written = { stdout: "", stderr: "" };
    const order = writes.map(([out, err]) => ({
      stdout: (written.stdout += out).length,
      stderr: (written.stderr += err).length,
    }));
    const hole = cutAt + 5 < written.stdout.length ? { from: cutAt, to: cutAt + 5 } : undefined;
    const of = (stream) =>
      filesWith(Buffer.from(written[stream]), stream === "stdout" ? hole : undefined);
    const files = {
      open: async () => ({ kind: "file", read: () => [Buffer.from(formatLogOrder(order))] }),
      logSize: (_id, stream) => of(stream).logSize(),
      logHole: (_id, stream) => of(stream).logHole(),
      readLog: (_id, stream, ...range) => of(stream).readLog(id, stream, ...range),
    };
    const streams = ["stdout", "stderr"];
    const pages = [];
    for (let before; before === undefined || before.stdout + before.stderr > 0;) {
      const from = await bytePosition(files, { id, streams, attempt: 1, sizeBytes, before });
      pages.unshift(textOf(await read(files, from, { streams, before })));
      before = from;
    }
    expect(pages.slice(1).every((page) => page.length === sizeBytes)).toBe(true);
    expect(pages.join("")).toBe(textOf(await read(files, { stdout: 0, stderr: 0 }, { streams })));
  });
  await fc.assert(property, settings);
});
