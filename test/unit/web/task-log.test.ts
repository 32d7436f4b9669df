/**
 * Goal: the log viewer shows what a terminal would, keeps its memory bounded, and never repeats or
 * skips output. Method: its parser and feed, on a log in memory.
 */
import { describe, expect, it } from "vitest";

import { BlanketError } from "../../../src/core/errors.ts";
import { findPlaces, mergePlaces } from "../../../src/core/log/places.ts";
import { overwrittenRanges, shownPattern } from "../../../src/core/log/shown.ts";
import { print, spansOf } from "../../../src/web/pages/task/log/ansi.ts";
import {
  createLogBuffer,
  lineAt,
  lineCharactersMax,
} from "../../../src/web/pages/task/log/buffer.ts";
import { createLogFeed } from "../../../src/web/pages/task/log/feed.ts";
import { createSearcher, currentOf } from "../../../src/web/pages/task/log/matches.ts";
import { eventually } from "../../support/eventually.ts";

describe("a line", () => {
  it.each([
    ["10%\r50%\r100%", "100%"],
    ["done\r", "done"],
    ["old\x1b[2K\x1b[1Gnew", "new"],
    ["\x1b]0;title\x07\x1b[?25la\x1b(B\x1b[38:5:1mb\x07\0", "ab"],
    ["\x1b]8;;https://example.com\x1b\\link\x1b]8;;\x1b\\", "link"],
    ["cut off \x1b[3", "cut off "],
    ["<b>\t&amp;", "<b>\t&amp;"],
  ])("%j shows as %j", (raw, text) => expect(print(raw, "").text).toBe(text));

  it("keeps a colour across lines and carriage returns until it is reset", () => {
    const first = print("\x1b[31mold\rnew", "");
    const spans = spansOf(print("red\x1b[0m plain", first.pen), /d p/g);
    expect(spans.map((span) => [span.text, span.foreground, span.isMatch])).toEqual([
      ["re", "187, 0, 0", false],
      ["d", "187, 0, 0", true],
      [" p", null, true],
      ["lain", null, false],
    ]);
  });
});

function linesOf(...writes) {
  const buffer = createLogBuffer();
  for (const [stream, data] of writes) {
    const start = buffer.end() ?? { stdout: 0, stderr: 0 };
    const cutBytes = typeof data === "number" ? data : 0;
    buffer.append({ stream, start, cutBytes, bytes: Buffer.from(cutBytes ? "" : data) });
  }
  return buffer.lines().map(({ text }) => text);
}

describe("the buffer", () => {
  it("joins a character and a line that the other stream interrupts", () => {
    const [head, rest] = [Buffer.from("café\n").subarray(0, 4), Buffer.from("café\n").subarray(4)];
    expect(linesOf(["stdout", head], ["stderr", "e\n"], ["stdout", rest])).toEqual(["e", "café"]);
  });

  it("marks a cut", () => {
    const lines = linesOf(["stdout", "a"], ["stdout", 5], ["stdout", "b"]);
    expect(lines).toEqual(["a", expect.stringContaining("5 B"), "b"]);
  });

  it("folds a long line without losing text, but not a long progress bar", () => {
    const lines = linesOf(["stdout", "\x1b[1m😀x".repeat(9_000)]);
    expect(lines.join("")).toBe("😀x".repeat(9_000));
    expect(lines.every((line) => line.length <= lineCharactersMax && line.isWellFormed())).toBe(
      true,
    );
    expect(linesOf(["stdout", `${"\rworking".repeat(9_000)}\rdone`])).toEqual(["done"]);
  });
});

/** The chunks that a node sends for these bytes. */
function* chunksOf(bytes, offset) {
  const chunk = (from, to, skippedBytes = 0) => {
    const start = { stdout: offset + from, stderr: 0 };
    return { stream: "stdout", start, bytes: bytes.subarray(from, to), cutBytes: 0, skippedBytes };
  };
  let at = 0;
  for (const [from, to] of overwrittenRanges(bytes)) {
    yield chunk(at, from);
    yield chunk(from, from, to - from);
    at = to;
  }
  yield chunk(at, bytes.length);
}

/** A log whose lines are the numbers from 1. */
function feedOf(
  count,
  { failAfterChunks = Infinity, error = new Error("lost"), prefix = "" } = {},
) {
  const lines = Array.from({ length: count }, (_, index) => `${prefix}${index + 1}\n`);
  const log = Buffer.from(lines.join(""));
  const feed = createLogFeed(
    async function* source({ from, before, tailBytes }) {
      yield { kind: "open", isTailOnly: false };
      const end = before?.stdout ?? log.length;
      let chunks = 0;
      for (let at = from?.stdout ?? Math.max(0, end - tailBytes); at < end; at += 20_001) {
        if ((chunks += 1) > failAfterChunks) throw error;
        const bytes = log.subarray(at, Math.min(end, at + 20_001));
        for (const chunk of chunksOf(bytes, at)) yield { kind: "chunk", chunk };
      }
      yield { kind: "end" };
    },
    () => undefined,
  );
  feed.setActive(true);
  /** The first and last number, after checking that none is missing between them. */
  const range = () => {
    const numbers = feed
      .view()
      .lines.slice(0, -1)
      .map(({ text }) => Number(text));
    expect(numbers.findIndex((number, index) => number !== numbers[0] + index)).toBe(-1);
    expect(numbers.length).toBeLessThan(70_000);
    return [numbers[0], numbers.at(-1) + 1];
  };
  const reaches = (stream) => eventually(stream, () => feed.view().stream === stream);
  return { feed, log, range, reaches };
}

describe("the feed", () => {
  it("opens at the end, and pages to the start and back within its capacity", async () => {
    const { feed, range, reaches } = feedOf(200_000);
    await reaches("ended");
    expect(range()[0]).toBeGreaterThan(150_000);
    const line = feed.view().lines[5];
    await feed.loadEarlier();
    expect(feed.view().lines.find(({ key }) => key === line.key)).toEqual(line);
    while (await feed.loadEarlier()) range();
    expect([range()[0], feed.view().stream]).toEqual([1, "paused"]);
    while (feed.view().stream === "paused") {
      feed.loadLater();
      await eventually("it has read", () => ["paused", "ended"].includes(feed.view().stream));
    }
    expect(range()[1]).toBe(200_000);
  });

  it("jumps to the start, and to the end when it follows again", async () => {
    const { feed, range, reaches } = feedOf(200_000);
    feed.showStart();
    await reaches("paused");
    expect(range()[0]).toBe(1);
    feed.setFollowing(true);
    await reaches("ended");
    expect(range()[1]).toBe(200_000);
  });

  it("opens with a screenful of lines, however long their progress bars were", async () => {
    const { feed, range } = feedOf(40, { prefix: `${"=".repeat(99)}\r`.repeat(3_000) });
    await eventually("it has all lines", () => !feed.view().hasEarlier && feed.view().lines[0]);
    expect(range()).toEqual([1, 40]);
  });

  it("resumes after a lost connection", async () => {
    const { range, reaches } = feedOf(6_000, { failAfterChunks: 1 });
    await reaches("ended");
    expect(range()).toEqual([1, 6_000]);
  });

  it("stops if the log is gone", async () => {
    const error = new BlanketError("FILES_GONE", "gone");
    const { feed, reaches } = feedOf(10, { failAfterChunks: 0, error });
    await reaches("failed");
    expect(feed.view().error).toBe(error);
  });
});

describe("a search", () => {
  function searchOf(text, { feed, log }) {
    async function finder(wanted, around = { stdout: Infinity }) {
      const parts = [{ kind: "bytes", bytes: log }];
      const found = await Array.fromAsync(findPlaces(parts, "stdout", wanted, around.stdout));
      return mergePlaces(found.flat(), around, [], { stdout: log.length, stderr: 0 });
    }
    const searcher = createSearcher(finder, text, { show: feed.show, onChange: () => undefined });
    /** Waits until the match with this number is loaded, and returns its line. */
    const lineOf = (number) =>
      eventually(`match ${number}`, () => {
        const { matches } = searcher.view();
        const place = currentOf(matches);
        if (!place || matches.found.skipped + matches.index + 1 !== number) return undefined;
        return feed.has(place) && lineAt(feed.view().lines, place, shownPattern(text))?.text;
      });
    searcher.start();
    return { searcher, lineOf };
  }

  it("shows a match anywhere among the lines around it, and pages on from there", async () => {
    const log = feedOf(200_000);
    expect(await searchOf("123456", log).lineOf(1)).toBe("123456");
    await log.reaches("paused");
    const [first, last] = log.range();
    expect([first < 123_000, last > 124_000, last < 200_000]).toEqual([true, true, true]);
    await log.feed.loadEarlier();
    expect(log.range()[0]).toBeLessThan(first);
  });

  it("steps past the listed matches and around both ends, and loses no step", async () => {
    const { searcher, lineOf } = searchOf("#", feedOf(1_000, { prefix: "#" }));
    expect(await lineOf(1_000)).toBe("#1000");
    for (let count = 0; count < 250; count += 1) searcher.step("next");
    expect(await lineOf(250)).toBe("#250");
    for (let count = 0; count < 500; count += 1) searcher.step("previous");
    expect(await lineOf(750)).toBe("#750");
  });

  it("finds the part of a folded line that has the match", async () => {
    const log = feedOf(3, { prefix: "x".repeat(9_000) });
    expect(await searchOf("X2", log).lineOf(1)).toMatch(/^x+2$/);
  });
});
