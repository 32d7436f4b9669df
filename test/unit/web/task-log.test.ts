/**
 * Goal: the log viewer shows what a terminal would, keeps its memory bounded, and never repeats or
 * skips output. Method: its parser and feed, on a log in memory.
 */
import { describe, expect, it } from "vitest";

import { BlanketError } from "../../../src/core/errors.ts";
import { print, spansOf } from "../../../src/web/pages/task/log/ansi.ts";
import { createLogBuffer, lineCharactersMax } from "../../../src/web/pages/task/log/buffer.ts";
import { createLogFeed } from "../../../src/web/pages/task/log/feed.ts";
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

/** A log whose lines are the numbers from 1. */
function feedOf(count, { failAfterChunks = Infinity, error = new Error("lost") } = {}) {
  const log = Buffer.from(Array.from({ length: count }, (_, index) => `${index + 1}\n`).join(""));
  const feed = createLogFeed(
    async function* source({ from, before, tailBytes }) {
      yield { kind: "open", isTailOnly: false };
      const end = before?.stdout ?? log.length;
      let chunks = 0;
      for (let at = from?.stdout ?? Math.max(0, end - tailBytes); at < end; at += 20_001) {
        if ((chunks += 1) > failAfterChunks) throw error;
        const bytes = log.subarray(at, Math.min(end, at + 20_001));
        const start = { stdout: at, stderr: 0 };
        yield { kind: "chunk", chunk: { stream: "stdout", start, bytes, cutBytes: 0 } };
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
  return { feed, range, reaches };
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
