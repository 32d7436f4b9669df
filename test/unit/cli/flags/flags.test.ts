/**
 * Goal: what is typed means the same everywhere, and what can't be meant is refused by its name.
 * Method: readers of flags and words, one by one.
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";

import { readConnection } from "../../../../src/cli/connect/connection.ts";
import { readFilter } from "../../../../src/cli/flags/filter.ts";
import { screenFor } from "../../../../src/cli/flags/output-form.ts";
import { readVariables } from "../../../../src/cli/flags/task-flags.ts";
import { readStart } from "../../../../src/cli/flags/user-fields.ts";
import { readPsOptions } from "../../../../src/cli/ps/ps.ts";
import { readUpload } from "../../../../src/client/uploads/upload-word.ts";
import { shellLine } from "../../../../src/core/shell-word.ts";

describe("where a node is", () => {
  test("flags beat the environment, which beats the default", () => {
    const environment = { BLANKET_URL: "http://otter:1", BLANKET_TOKEN: "t" };
    expect(readConnection({}, {})).toEqual({ url: "http://127.0.0.1:8773", token: undefined });
    expect(readConnection({}, { BLANKET_URL: "", BLANKET_TOKEN: "" }).token).toBeUndefined();
    expect(readConnection({}, environment)).toEqual({ url: "http://otter:1", token: "t" });
    expect(readConnection({ port: "9", token: "u" }, environment)).toEqual({
      url: "http://127.0.0.1:9",
      token: "u",
    });
    expect(readConnection({ url: "rabbit:2" }, environment).url).toBe("rabbit:2");
  });

  test.each([
    [{ url: "a", port: "1" }, "--url and --port cannot be used together."],
    [{ port: "0" }, '--port is "0"; use a whole number from 1 to 65535.'],
    [{ port: "80a" }, '--port is "80a"; use a whole number from 1 to 65535.'],
  ])("%j is refused", (flags, sentence) => {
    expect(() => readConnection(flags, {})).toThrow(sentence);
  });
});

describe("which tasks", () => {
  test("states in any case, lists with spaces", () => {
    expect(
      readFilter({ states: ["running, ERROR"], types: ["a,b,"], maxTags: [""], limit: "7" }),
    ).toEqual({
      states: ["RUNNING", "ERROR"],
      types: ["a", "b"],
      requiredTags: undefined,
      maxTags: [],
      limit: 7,
    });
  });

  test("repeated flags add up, and everyday words select states", () => {
    const flags = { types: ["a", "b,c"], states: ["failed", "timed-out,Canceled"] };
    expect(readFilter(flags)).toMatchObject({
      types: ["a", "b", "c"],
      states: ["ERROR", "TIMEDOUT", "LOST", "STOPPED"],
    });
  });

  test.each([
    [{ types: ["a", ""] }, '--types is ""; pass at least one'],
    [{ states: ["completed"] }, "did you mean succeeded or ended?"],
    [{ states: ["RUNNIN"] }, '--states is "RUNNIN"; did you mean RUNNING?'],
    [{ states: ["what"] }, "use one of SCHEDULED, BLOCKED"],
    [
      { states: [""] },
      '--states is ""; pass at least one value, or omit the flag to match everything.',
    ],
    [{ types: [","] }, '--types is ","; pass at least one'],
    [{ requiredTags: [""] }, '--requiredTags is ""; pass at least one'],
    [{ limit: "0" }, '--limit is "0"; use a whole number of at least 1.'],
    [{ name: "" }, '--name is ""'],
    [{ search: "" }, '--search is ""'],
    [{ node: [""] }, '--node is ""'],
    [{ label: ["a", "=b"] }, '--label is "=b"'],
    [{ since: "" }, '--since is ""'],
    [{ since: "1h", until: "2h" }, "use a time after --since"],
  ])("%j is refused", (flags, sentence) => {
    expect(() => readFilter(flags)).toThrow(sentence);
  });

  test("one form of output at a time", () => {
    expect(() => readPsOptions({ json: true, quiet: true })).toThrow("use only one of");
    expect(() => readPsOptions({ json: true, output: "wide" })).toThrow("use only one of");
  });
});

test("a table is made for the terminal, for whoever wants all of it, or for a pipe", () => {
  const terminal = { columns: 80, colour: true };
  expect(screenFor(terminal, undefined)).toEqual({ ...terminal, isWide: false });
  expect(screenFor(terminal, "wide")).toEqual({ columns: undefined, colour: true, isWide: true });
  expect(screenFor(terminal, "plain")).toEqual({
    columns: undefined,
    colour: false,
    isWide: false,
  });
});

describe("variables", () => {
  test("come as NAME=VALUE, from here, or as JSON, and later ones win", () => {
    expect(
      readVariables(["A=1", "B=x=y", "HERE", '{"C": 5, "A": true}', "D="], { HERE: "h" }),
    ).toEqual({ A: true, B: "x=y", HERE: "h", C: 5, D: "" });
  });

  test.each([
    [
      "NOT_HERE",
      '-e is "NOT_HERE"; use NAME=VALUE, or the name of an exported environment variable.',
    ],
    ["=x", '-e is "=x"; use NAME=VALUE.'],
    ["{not json", "-e starts with { but is not valid JSON"],
  ])("%s is refused", (word, sentence) => {
    expect(() => readVariables([word], {})).toThrow(sentence);
  });
});

describe("uploads", () => {
  test("a path goes to the root of the task's directory unless a place is named", () => {
    expect(readUpload("data/in.csv")).toEqual({ path: "data/in.csv", destination: "in.csv" });
    expect(readUpload("in.csv:deep/er.csv")).toEqual({
      path: "in.csv",
      destination: "deep/er.csv",
    });
    expect(() => readUpload("in.csv:")).toThrow('-f is "in.csv:"');
    expect(() => readUpload("")).toThrow("-f is");
  });

  test("a colon in the name of a file that is there is part of it", () => {
    const directory = mkdtempSync(join(tmpdir(), "blanket-upload-"));
    try {
      const path = join(directory, "12:30");
      writeFileSync(path, "");
      expect(readUpload(path)).toEqual({ path, destination: "12:30" });
      expect(readUpload(`${path}:b`)).toEqual({ path, destination: "b" });
    } finally {
      rmSync(directory, { recursive: true });
    }
  });
});

describe("the start of a task", () => {
  const now = Date.parse("2026-11-24T10:00:00.000Z");

  test("is a delay or a time", () => {
    expect(readStart(undefined, undefined, now)).toBeUndefined();
    expect(readStart("1h30m", undefined, now)).toBe("2026-11-24T11:30:00.000Z");
    expect(readStart(undefined, "2026-11-24T12:00+02:00", now)).toBe("2026-11-24T10:00:00.000Z");
  });

  test.each([
    ["1h", "2026-11-24T12:00Z", "--in and --at cannot be used together."],
    ["soon", undefined, '--in is "soon"; use seconds'],
    [undefined, "someday", '--at is "someday"; use a time such as'],
  ])("%s %s is refused", (delay, at, sentence) => {
    expect(() => readStart(delay, at, now)).toThrow(sentence);
  });
});

describe("a command as one line", () => {
  test("one word is a line already", () => {
    expect(shellLine(["cd ~ && ls"])).toBe("cd ~ && ls");
    expect(shellLine(["echo", "it's", "a b", "plain-1"])).toBe("echo 'it'\\''s' 'a b' plain-1");
  });

  test("a shell reads the same words again", async () => {
    const word = fc
      .string({ unit: "grapheme", maxLength: 12 })
      .filter((text) => !text.includes("\0"));
    await fc.assert(
      fc.property(fc.array(word, { minLength: 1, maxLength: 4 }), (words) => {
        const line = shellLine(["printf", "%s\\0", ...words]);
        const { stdout } = spawnSync("sh", ["-c", line], { encoding: "utf8" });
        expect(stdout.split("\0").slice(0, -1)).toEqual(words);
      }),
      { numRuns: 40 },
    );
  });
});
