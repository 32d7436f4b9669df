/**
 * Goal: the client reads the paths, patterns and scripts of Windows as its users mean them.
 * Method: the rules take the platform as a parameter. test/windows/ runs them under Wine.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";

import { localAccessOf } from "../../../src/archive/local-script.ts";
import { destinationOf } from "../../../src/cli/groups/upload-items.ts";
import { contextsPath } from "../../../src/client/connect/contexts.ts";
import { windowsWords } from "../../../src/client/connect/ssh-process.ts";
import { readSources } from "../../../src/client/uploads/sources.ts";
import { readUploads } from "../../../src/client/uploads/upload-word.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

const raw = String.raw;

async function directoryWith(files: Readonly<Record<string, string>>, mode = 0o644) {
  const directory = join(await tempDirectory(), "project");
  mkdirSync(directory);
  for (const [name, text] of Object.entries(files))
    writeFileSync(join(directory, name), text, { mode });
  return directory;
}

describe("-f", () => {
  test.each([
    [raw`C:\missing.txt`, raw`C:\missing.txt`, "missing.txt"],
    ["c:/proj/go.sh", "c:/proj/go.sh", "go.sh"],
    [raw`\\?\C:\proj\a`, raw`\\?\C:\proj\a`, "a"],
    [raw`\\server\share\a.txt`, raw`\\server\share\a.txt`, "a.txt"],
    [raw`C:\proj\go.sh:bin\go`, raw`C:\proj\go.sh`, "bin/go"],
    ["sub\\a.txt:data\\", raw`sub\a.txt`, "data/a.txt"],
    [".\\sub\\", ".\\sub\\", "sub"],
    [raw`sub\.`, raw`sub\.`, "."],
    ["a:b", "a", "b"],
  ])("%s is %s as %s", (word, path, destination) => {
    expect(readUploads([word], "win32")).toEqual([{ path, destination }]);
  });

  test("on Linux, a backslash is part of a name", () => {
    expect(readUploads([raw`a\b:c\d`], "linux")).toEqual([
      { path: raw`a\b`, destination: raw`c\d` },
    ]);
  });

  test("a pattern is expanded only on Windows, in any case, and stays without a match", async () => {
    const directory = await directoryWith({ "a.txt": "", "B.TXT": "", "c.csv": "" });
    const names = (word: string, platform) =>
      readUploads([directory + word], platform).map(({ destination }) => destination);
    expect(names("\\*.txt:data\\", "win32")).toEqual(["data/B.TXT", "data/a.txt"]);
    expect(names("/?.csv", "win32")).toEqual(["c.csv"]);
    expect(names("/*.none", "win32")).toEqual(["*.none"]);
    expect(names("/*.txt", "linux")).toEqual(["*.txt"]);
  });

  test("any path keeps its drive, and no destination has a backslash", async () => {
    const name = fc.stringMatching(/^\w[\w .-]{0,6}\w$/);
    const names = fc.array(name, { minLength: 1, maxLength: 3 });
    const start = fc.constantFrom("", "C:\\", "d:/", ".\\", "..\\");
    await fc.assert(
      fc.property(start, names, fc.option(names), (root, parts, given) => {
        const path = root + parts.join("\\");
        const word = given ? `${path}:${given.join("\\")}` : path;
        const destination = given?.join("/") ?? parts.at(-1);
        expect(readUploads([word], "win32")).toEqual([{ path, destination }]);
      }),
    );
  });
});

test.each([
  [raw`sub\a.txt`, "sub/a.txt"],
  [raw`.\sub\a.txt`, "sub/a.txt"],
  [raw`..\a.txt`, "a.txt"],
  [raw`C:\proj\a.txt`, "a.txt"],
  [raw`\\server\share\a.txt`, "a.txt"],
])("the item %s is uploaded as %s", (path, destination) => {
  expect(destinationOf(path, "win32")).toBe(destination);
});

test("the contexts are in the profile, as for Python, even if a shell has set HOME", () => {
  const environment = { USERPROFILE: raw`C:\Users\ada`, HOME: "/c/other", XDG_CONFIG_HOME: "/c" };
  const file = "/blanket/contexts.json";
  expect(contextsPath(environment, "win32")).toBe(raw`C:\Users\ada/.config${file}`);
  expect(contextsPath({ XDG_CONFIG_HOME: raw`D:\cfg` }, "win32")).toBe(raw`D:\cfg${file}`);
  expect(contextsPath({ HOME: raw`C:\Users\ada` }, "linux")).toBeUndefined();
});

test("BLANKET_SSH keeps its backslashes, and double quotes group words", () => {
  const command = raw` "C:\Program Files\ssh.exe"  -i C:\keys\lab -oUser="a b"`;
  const words = [raw`C:\Program Files\ssh.exe`, "-i", raw`C:\keys\lab`, "-oUser=a b"];
  expect(windowsWords(command)).toEqual(words);
});

describe("scripts", () => {
  test.each([
    ["#!/bin/sh\n", true],
    ["\u007FELF", true],
    ["# text\n#!/bin/sh\n", false],
    ["", false],
  ])("on Windows, a file with %j is executable: %s", async (text, isExecutable) => {
    const path = join(await directoryWith({ file: text }), "file");
    expect(localAccessOf(path, 0o666, "win32")).toEqual({ isExecutable, closedBits: 0 });
    expect(localAccessOf(path, 0o644, "linux").isExecutable).toBe(false);
  });

  test.each([
    ["bash go.sh", true],
    ["make && sh -e './go.sh' 1", true],
    ["wc -c ./go.sh", false],
    ["bash other/go.sh", false],
    ["dos2unix go.sh; bash go.sh", false],
  ])("a script with CRLF is refused for the command %j: %s", async (command, isRefused) => {
    const path = await directoryWith({ "go.sh": "touch out\r\n" });
    const code = await readSources([{ path, destination: "." }], { command }).then(
      () => undefined,
      (error) => error.code,
    );
    expect(code).toBe(isRefused ? "UPLOAD_INVALID" : undefined);
  });

  test("one warning names those with CRLF or a BOM, in a directory or on their own", async () => {
    const scripts = { go: "#!/bin/sh\r\n", "lib.sh": "ls\r\n", marked: "\uFEFF#!/bin/sh\n" };
    const others = { "lf.sh": "ls\nprintf '\r\n'", "a.csv": "a,b\r\n" };
    const path = await directoryWith({ ...scripts, ...others }, 0o755);
    const messages: string[] = [];
    const onNotice = ({ message }) => void messages.push(message.replaceAll(`${path}/`, ""));
    for (const name of [".", "go", "lf.sh", "a.csv"])
      await readSources([{ path: join(path, name), destination: name }], { onNotice });
    expect(messages).toEqual([
      expect.stringMatching(/^go, lib\.sh, marked have Windows line endings/),
      expect.stringMatching(/^go has Windows line endings/),
    ]);
  });
});
