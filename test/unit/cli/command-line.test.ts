/**
 * Goal: a command line means what people expect from other tools, or is refused with what to type.
 * Method: the real commands parse lines without running. e2e/cli/mistakes.test.ts has the terminal.
 */
import { expect, test } from "vitest";

import { Exec } from "../../../src/cli/commands/exec.ts";
import { Run } from "../../../src/cli/commands/run.ts";
import { readWords } from "../../../src/cli/flags/read-words.ts";
import { checkLeadingFlags, unknownCommand } from "../../../src/cli/mistakes/commands.ts";
import { checkCommandStart } from "../../../src/cli/mistakes/flags.ts";
import { outlineOf } from "../../../src/cli/outline/outline.ts";
import { parseLine } from "../../support/command-lines.ts";

const parse = (line) => parseLine(line.split(" "));
const shell = { id: "run", interactive: true, command: ["bash"] };

test.each([
  ["run -it -- bash", shell],
  ["run -ti -- bash", shell],
  ["run -ti bash", shell],
  ["retry -- a b", { id: ["a", "b"] }],
  ["run -i -t -- bash", shell],
  ["run -t -i -- bash", shell],
  ["run -it --gpus 1 -- bash", { ...shell, gpus: "1" }],
  ["run -it -t gpu -- bash", { ...shell, tags: ["gpu"] }],
  ["run -it gpu -- bash", { ...shell, tags: ["gpu"] }],
  ["run -itgpu bash", { ...shell, tags: ["gpu"] }],
  ["run -- docker run -it -- x", { id: "run", command: ["docker", "run", "-it", "--", "x"] }],
  ["exec -it train bash", { ...shell, id: "train" }],
  ["exec train -ti -- bash", { ...shell, id: "train" }],
  ["-u otter -p 1 ps -a", { id: "ps", url: "otter", port: "1", all: true }],
  ["--context=lab -uotter ps", { id: "ps", url: "otter", context: "lab" }],
  ["--context ps top", { id: "top", context: "ps" }],
  ["--token t run -it -- bash", { ...shell, token: "t" }],
  ["--ca c schedule -u otter ls", { id: "schedule ls", ca: "c", url: "otter" }],
  ["-u otter task-validate", { id: "validate", url: "otter" }],
  ["submit train -t gpu -t a,b", { id: "submit", type: "train", tags: ["gpu", "a,b"] }],
  ["submit train -t node:otter", { id: "submit", type: "train", tags: ["node:otter"] }],
  ["submit -t gpu train", { id: "submit", type: "train", tags: ["gpu"] }],
  ["submit train -t train", { id: "submit", type: "train" }],
  ["submit train -t train -t gpu", { id: "submit", type: "train", tags: ["gpu"] }],
  ["submit -t train", { id: "submit", type: "train" }],
  ["logs --grep=-f", { id: "logs", grep: "-f" }],
  ["logs --grep=--", { id: "logs", grep: "--" }],
  ["logs --grep --verbose", { id: "logs", grep: "--verbose" }],
  ["ps --template --name={{.name}}", { id: "ps", template: "--name={{.name}}" }],
  ["run --priority -5 --each - x", { id: "run", priority: "-5", each: "-", command: ["x"] }],
  ["signal last -9", { id: "last", signal: "-9" }],
  ["checkpoint 7 -f a b --file=-c", { id: "checkpoint", text: "7", file: ["a", "b", "-c"] }],
])("%s", async (line, expected) => {
  expect(await parse(line)).toEqual(expected);
});

test.each([
  ["run --name -- make", "`--name NAME`."],
  ["run -t -- make", "`-t TAGS`."],
  ["run -qe -- make", "`-e NAME=VALUE`."],
  ["run --name --timeout=5m make", "`--name NAME`"],
  ["logs --grep -f", "--grep=-f"],
  ["run -f -- make", "use --follow"],
  ["run --follow=false -- make", "pass only --follow"],
  ["run -q=0 -- make", "pass only -q"],
  ["run -timeout 5m -- make", "did you mean --timeout?"],
  ["run —follow -- make", "did you mean --follow?"],
  ["run — make", "put -- before"],
  ["run make -j4", "put -- before"],
  ["run tar -f", "put -- before"],
  ["exec last ls -l", "put -- before"],
  ["run -j4 --each a -- make", "did you mean --max-parallel?"],
  ["run --mem 4G -- make", "did you mean --memory?"],
  ["run --gres=gpu:1 -- make", "did you mean --gpus?"],
  ["run --node=otter -- make", "--tags node:NAME"],
  ["submit -d build", "leave it out"],
  ["run -it bash", "blanket run -it -- bash"],
  ["run --each jobs.txt", "`-- {}`"],
  ["submit -- make test", "blanket run -- COMMAND"],
  ["submit count FILE=a", "put -e before it"],
  ["retry last -- make", "-e DEFAULT_COMMAND="],
  ["schedule add @daily", "requires NAME and WHEN"],
  ["apply -f a.toml", "blanket apply PATH"],
  ["ps last", "blanket show last"],
  ["cancel --all", "blanket cancel all"],
  ["signal last -TERM", "blanket signal ID TERM"],
  ["ps failed", "blanket ps -s failed"],
  ["ps -help", "did you mean --help?"],
  ["ps --constructor", "blanket ps --help"],
  ["ps -l 1 -l 2", "--limit can only be specified once"],
  ["node ls", "blanket ls nodes"],
])("%s is refused with %s", async (line, advice) => {
  await expect(parse(line)).rejects.toMatchObject({
    code: "COMMAND_INVALID",
    message: expect.stringContaining(advice),
  });
});

test.each([
  ["--json ps", "blanket ps FLAGS"],
  ["-u ps", "blanket -u URL ps"],
  ["--verison", "did you mean --version?"],
])("%s starts no node", (line, advice) => {
  expect(() => checkLeadingFlags(line.split(" "))).toThrow(advice);
});

test("a node's flag may have the name of a command as its value", () => {
  expect(() => checkLeadingFlags(["--name", "web", "-t", "backup"])).not.toThrow();
});

test.each([
  ["squeue", "did you mean ps?"],
  ["workers", "blanket ls workers"],
  ["./train.sh", "blanket run -- COMMAND"],
])("the unknown command %s gets %s", (id, advice) => {
  expect(unknownCommand(id).message).toContain(advice);
});

test("a line whose command may start elsewhere is refused", () => {
  const check = (id, argv, isTerminal = true) => {
    const { flags } = outlineOf(id, "", { run: Run, exec: Exec }[id]);
    return () => checkCommandStart(id, readWords(flags, argv), isTerminal);
  };
  expect(check("run", ["-f", "a.txt", "b.txt", "--", "make"], false)).toThrow('"b.txt"');
  expect(check("run", ["grep", "-i", "word"])).toThrow("-i ");
  expect(check("exec", ["last", "grep", "-i", "word"])).toThrow("-i ");
  expect(check("run", ["make", "--follow"], false)).not.toThrow();
  expect(check("run", ["make test", "--follow"])).not.toThrow();
  expect(check("run", ["--follow", "make"])).not.toThrow();
  expect(check("exec", ["last", "-i", "--", "grep", "-i"])).not.toThrow();
});
