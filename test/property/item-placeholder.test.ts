/**
 * Goal: `{}` is exactly the item, wherever it is written and whatever the item contains.
 * Method: random items and commands, run by one real bash process.
 */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import * as fc from "fast-check";
import { expect, test } from "vitest";

import { shellLineFor } from "../../src/cli/groups/member-command.ts";
import { orUndefined } from "../../src/core/errors.ts";
import { unfilledPlaceholder } from "../../src/core/group/command/braces.ts";
import { markColumns } from "../../src/core/group/command/column-placeholder.ts";
import {
  commandToCopy,
  fillCommand,
  fillSingleCommand,
} from "../../src/core/group/command/fill-command.ts";
import { shellLineWithItem } from "../../src/core/group/command/item-placeholder.ts";
import { shellLine, shellWord } from "../../src/core/shell-word.ts";
import { needs } from "../support/needs.ts";
import { tempDirectory } from "../support/temp-directory.ts";

const text = fc
  .array(fc.constantFrom(..."ab *'\"\\$`;()&|#!~\t".split(""), "$(echo x)", "${}"), {
    maxLength: 8,
  })
  .map((parts) => parts.join(""));

/** Each is a way to write one word, and its value for an item. */
const forms: readonly (readonly [written: string, value: (item: string) => string])[] = [
  ["{}", (item) => item],
  ["out/{}.png", (item) => `out/${item}.png`],
  ["{}x{}", (item) => `${item}x${item}`],
  ["'a {} b'", (item) => `a ${item} b`],
  ['"a {}b"', (item) => `a ${item}b`],
  [`"it's {}"`, (item) => `it's ${item}`],
  [`'"{}'`, (item) => `"${item}`],
  ['"$(printf "<%s>" {})"', (item) => `<${item}>`],
  [`"$(printf '<%s>' '{}')"`, (item) => `<${item}>`],
  ["$'{}\\t{}'", (item) => `${item}\t${item}`],
  ["\\{}", () => "{}"],
  ["'${}'", () => "${}"],
];

const print = "printf '%s\\0'";

const lineCase = fc
  .tuple(text, fc.array(fc.constantFrom(...forms), { minLength: 1, maxLength: 4 }))
  .map(([item, words]) => ({
    item,
    command: [`${print} ${words.map(([written]) => written).join(" ")}`],
    expected: words.map(([, value]) => value(item)),
  }));

const wordsCase = fc.tuple(text, text, text).map(([item, before, after]) => ({
  item,
  command: ["printf", "%s\\0", `${before}.{}${after}`, "{}", ""],
  expected: [`${before}.${item}${after}`, item, ""],
}));

const scriptCase = text.map((item) => ({
  item,
  command: ["sh", "-ec", `${print} {} "<{}>"`],
  expected: [item, `<${item}>`],
}));

test("bash reads {} as the item in one word", async () => {
  needs("bash");
  const seed = Number(process.env["BLANKET_SEED"] ?? 1);
  const cases = await fc.sample(fc.oneof(lineCase, lineCase, wordsCase, scriptCase), {
    seed,
    numRuns: 300,
  });
  const script = cases.map(({ item, command }) => {
    const line = shellLineWithItem(command, false);
    return `export BLANKET_ITEM=${shellWord(item)}; eval ${shellWord(line)}; printf '\\1'\n`;
  });
  const outputs = execFileSync("bash", { input: script.join(""), encoding: "utf8" }).split(
    "\u0001",
  );
  expect(
    cases.map((one, at) => ({ ...one, expected: outputs[at]?.split("\0").slice(0, -1) })),
  ).toEqual(cases);
});

test("the copy of an array or a member does what the original did", async () => {
  needs("bash");
  const extra = fc.constantFrom(
    "{1}",
    "{LR}",
    "--lr={LR}",
    "{1..3}",
    "{a,b}",
    "'{}'",
    "A=b",
    "{.}",
  );
  const mixedCase = fc
    .tuple(text, fc.array(extra, { maxLength: 3 }))
    .map(([item, words]) => ({ item, command: ["printf", "%s\\0", "{}", ...words] }));
  const seed = Number(process.env["BLANKET_SEED"] ?? 1);
  const all = fc.oneof(lineCase, wordsCase, scriptCase, mixedCase);
  const context = { header: { columns: ["LR"] }, isNumeric: false, wording: "fields" };
  const runs = (await fc.sample(all, { seed, numRuns: 200 })).map(({ item, command }) => {
    const own = { OTHER: "x", LR: "a b", BLANKET_ITEM: item };
    const { variables } = fillCommand(command, context);
    const array = fillCommand([commandToCopy(variables, true)], context);
    const member = fillSingleCommand(
      [commandToCopy({ ...own, ...variables }, false)],
      own,
      "fields",
    );
    return [variables, array.variables, member.variables].map(
      ({ DEFAULT_COMMAND }) =>
        `export OTHER=x LR='a b' BLANKET_ITEM=${shellWord(item)}; eval ${shellWord(DEFAULT_COMMAND)}; printf '\\1'\n`,
    );
  });
  const [original, ...copies] = [0, 1, 2].map((at) => {
    const input = runs.map((lines) => lines[at]).join("");
    return execFileSync("bash", { input, encoding: "utf8" }).split("\u0001");
  });
  expect(copies).toEqual([original, original]);
});

test("the copy of an array whose script has braces as text keeps them", () => {
  const command = commandToCopy(
    { DEFAULT_COMMAND: `echo '{}'; echo a | xargs -I{} echo {}` },
    true,
  );
  const { variables } = fillCommand([command], { header: { columns: [] }, wording: "fields" });
  needs("bash");
  const input = variables["DEFAULT_COMMAND"];
  expect(execFileSync("bash", { input, encoding: "utf8" })).toBe("{}\na\n");
});

test.each(["bash", "sh"])("%s reads the forms of GNU parallel as parallel does", async (shell) => {
  needs(shell);
  const part = fc.oneof(text, fc.constantFrom(".", "/", "-r", ".gz", "[a]"));
  const paths = fc.array(part, { maxLength: 5 }).map((parts) => parts.join(""));
  const items = ["a.d/b", "a/b.tar.gz", ...(await fc.sample(paths, { seed: 1, numRuns: 12 }))];
  const all = "{.}|{/}|{/.}|{#}";
  const line = `${print} {.} {/} {/.} {#} "${all}" '${all}' "$(printf %s {.} {/} {/.})" "$(:)${all}"`;
  const run = (command: string, item: string) =>
    execFileSync(shell, ["-c", shellLineWithItem([command], false)], {
      env: { ...process.env, BLANKET_ITEM: item, BLANKET_INDEX: "7" },
      encoding: "utf8",
    })
      .split("\0")
      .slice(0, -1);
  for (const item of items) {
    const name = item.replace(/.*\//, "");
    const values = [item.replace(/\.[^/.]*$/, ""), name, name.replace(/\.[^.]*$/, "")];
    const joined = [...values, "7"].join("|");
    expect(run(line, item)).toEqual([...values, "7", joined, joined, values.join(""), joined]);
  }
  expect(run(`${print} {//} "{//}" '{{.}}'`, "-a *b/c.d")).toEqual(["-a *b", "-a *b", "{{.}}"]);
  expect(run(`${print} {//}`, "c.d")).toEqual(["."]);
});

test.each(["echo `cat {}`", "cat <<'E'\n{}\nE", "echo $(( {} + 1 ))", "echo ${X:-{}}"])(
  "%j is refused, because the item could be split, lost or evaluated",
  (line) => {
    expect(() => shellLineWithItem([line], false)).toThrow("$BLANKET_ITEM");
  },
);

test("a number may be used in arithmetic", () => {
  expect(shellLineWithItem(["echo $(({} * 2))"], true)).toBe("echo $((${BLANKET_ITEM} * 2))");
});

test("bash reads a column as one word, in the command and in its dry run", async () => {
  needs("bash");
  const column = fc.constantFrom("{2}", "{Dst}", "{{.Dst}}", "{{ .Dst }}");
  const around = fc.constantFrom(
    ["%", "%"],
    ["out/%.png", "out/%.png"],
    ["--to=%", "--to=%"],
    ["{1}_%", "a_%"],
    ["'% b'", "% b"],
    ['"{src} %"', "a %"],
  );
  const shape = fc.constantFrom("line", "script", "words");
  const seed = Number(process.env["BLANKET_SEED"] ?? 1);
  const cases = await fc.sample(fc.tuple(text, column, around, shape), { seed, numRuns: 200 });
  const script = cases.flatMap(([Dst, form, [written], kind]) => {
    const word = written.replace("%", form);
    const command = {
      line: [`${print} ${word}`],
      script: ["sh", "-c", `${print} ${word}`],
      words: ["printf", "%s\\0", word.replaceAll(/['"]/g, "")],
    }[kind];
    const words = markColumns(command, { columns: ["src", "Dst"] });
    const shown = shellLineFor(words, { text: "a", variables: { src: "a", Dst } }, 1);
    return [shellLineWithItem(words, false), shown].map(
      (line) => `export src=a Dst=${shellWord(Dst)}; eval ${shellWord(line)}\n`,
    );
  });
  const output = execFileSync("bash", { input: script.join(""), encoding: "utf8" });
  const expected = cases.map(([Dst, , [, value]]) => value.replace("%", () => Dst));
  expect(output.split("\0").slice(0, -1)).toEqual(expected.flatMap((value) => [value, value]));
});

const header = { columns: ["id", "name"] };

const lineOf = (command: readonly string[]) =>
  shellLineWithItem(markColumns(command, header), false);

function refusalOf(command: readonly string[], given = header): string {
  try {
    markColumns(command, given);
    return "";
  } catch (error) {
    expect(error).toMatchObject({ code: "COMMAND_INVALID" });
    return error.message;
  }
}

function printed(line: string): string {
  const env = { ...process.env, BLANKET_ITEM: "ITEM", id: "ID", name: "NAME" };
  return execFileSync("bash", ["-c", line], { env, encoding: "utf8" });
}

test("a node accepts every line that the CLI makes", async () => {
  const part = fc.constantFrom(...`{}|{1}|{id}|{ID}|{{.name}}|{x}|%|a|\\|'|"| |$`.split("|"));
  const plain = fc.constantFrom(
    ..."awk jq sh -c python3 f .format curl -w find -exec ;".split(" "),
  );
  const word = fc.array(part, { maxLength: 4 }).map((parts) => parts.join(""));
  const seed = Number(process.env["BLANKET_SEED"] ?? 1);
  const commands = fc.array(fc.oneof(plain, word), { minLength: 1, maxLength: 6 });
  for (const command of await fc.sample(commands, { seed, numRuns: 3_000 })) {
    const line = orUndefined(() => lineOf(command)) ?? "";
    expect([command, unfilledPlaceholder(line, header.columns)]).toEqual([command, undefined]);
  }
});

test.each<[string[]]>([
  [["grep", "-E", "[0-9]{1}", "(ab){2}", "\\d{2}", "x{4}"]],
  [["echo ${name} ${1} \\{name} {a,b} {1..2} # {name}"]],
  [["awk '{print}' | awk -F'\\t' '{print $1}' | jq -r '{other}'"]],
  [[`ssh otter "awk '{print}' log"; echo "$(awk -F, '{print}' log)"`]],
  [["curl", "-d", '{"a": {"b": 1}}', "-w", "%{http_code} %{name}"]],
  [["jq", "-r", "{name}"]],
  [["jq '.[] | {name}'"]],
  [["python3", "-c", "print(f'{name} {x}', '{} {1} {id}'.format(1, 2, id=3))"]],
  [[`python3 - <<E\nprint(f"{name}", "{x}", "{}".format(1))\nE`]],
  [["perl -e 'print $ENV{name}'"]],
  [["find", ".", "-exec", "mv", "{}", "{}.old", ";"]],
  [["find . -exec rm {} +"]],
  [["docker inspect --format={{.State.Pid}} c; git show HEAD@{u}"]],
  [['#!/usr/bin/python3\nseen = {}\nprint(f"{name}", "{x}")']],
])("%j runs as it is written", (command) => {
  expect(lineOf(command)).toBe(shellLine(command));
  expect(unfilledPlaceholder(lineOf(command), header.columns)).toBeUndefined();
});

test("{} is the item before and after an action of find", () => {
  expect(lineOf(["find {} -exec rm {} \\; -exec ls {} + && rmdir {}"])).toBe(
    'find "$BLANKET_ITEM" -exec rm {} \\; -exec ls {} + && rmdir "$BLANKET_ITEM"',
  );
});

test.each<[string[], RegExp]>([
  [["grep -E 'a{2}'"], /regular expression.*\{\{\.name\}\}/],
  [["sed", "-E", "s/ {2}/x/"], /regular expression/],
  [["grep", "-E", "https?:/{2}"], /regular expression/],
  [['sed -e "s/{name}/$name/" letter.txt'], /program/],
  [["jq", "select(.id == {id})"], /program/],
  [["awk -F , -v a=1 '{name}'"], /program/],
  [["python3", "-c", "train('{name}')"], /program/],
  [['bash -c "echo {{.name}}"'], /program/],
  [["docker", "ps", "--format={{.name}}"], /template/],
  [["echo", "50%{name}"], /another program/],
  [["echo $(( {1} + 1 ))"], /quoted safely/],
  [["cat <<E\n{name}\nE"], /quoted safely/],
  [['#!/usr/bin/python3\ntrain("{name}")'], /read name from the environment/],
  ...["{3}", "{Name}", "{{name}}", "{first-name}"].map((form) => [["echo", form], /no column/]),
  ...["{%}", "{2.}", "{name/}", "{-1}", "{= s/a/b/ =}"].map((form) => [["echo", form], /parallel/]),
])("%j is refused with %s", (command, expected) => {
  expect(refusalOf(command)).toMatch(expected);
});

test.each([[["echo", "{1}"]], [["echo", "img{1}.png"]], [['echo "got {i}"']]])(
  "without columns, %j is refused",
  (command) => {
    expect(refusalOf(command, { columns: [] })).toContain("use {} for the item");
  },
);

test.each<[string[], string]>([
  [["echo", "{lr}", "{id}", "{epoch}-{step}"], "{lr} ID {epoch}-{step}"],
  [["echo", "a {lr}", "it's a{2}", "{}"], "a {lr} it's a{2} ITEM"],
  [[`echo {lr} "{{x}}" '{%}' {a b}`], "{lr} {{x}} {%} {a b}"],
  [["sh", "-c", "echo {lr} {name}"], "{lr} NAME"],
])("the refusal of %j shows a command that keeps the text", (command, expected) => {
  needs("bash");
  const [, typed] = refusalOf(command).split("write: -- ");
  const words = printed(`${print} ${typed}`).split("\0").slice(0, -1);
  expect(printed(lineOf(words))).toBe(`${expected}\n`);
});

test.each<[string, string | undefined]>([
  ["gzip {}", "$BLANKET_ITEM"],
  ['gzip "{.}.log"', "$BLANKET_ITEM"],
  ["train --id {id}", "$id"],
  ["train --name={NAME}", "$name"],
  ["train {{.name}}", "$name"],
  ["train --pattern {epoch} --json '{}' \\{id}", undefined],
  ["ls | xargs -I{} gzip {}", undefined],
  ['python3 -c "seen = {}"', undefined],
])("where nothing is filled in, %j needs %s", (line, variable) => {
  expect(unfilledPlaceholder(line, header.columns)?.match(/\$\w+/)?.[0]).toBe(variable);
});

test.each([[["{}"]], [["bash", "-c", "{}"]], [["sh", "-ec", "{}"]]])(
  "%j runs the item as a command line, unless it is the path of a program",
  async (command) => {
    needs("bash");
    const program = join(await tempDirectory(), "my $(program); 1");
    writeFileSync(program, "#!/bin/sh\necho ran\n", { mode: 0o755 });
    const run = (BLANKET_ITEM: string) =>
      execFileSync("bash", ["-c", shellLineWithItem(command, false)], {
        env: { ...process.env, BLANKET_ITEM },
        encoding: "utf8",
      });
    expect(run("echo two | tr a-z A-Z")).toBe("TWO\n");
    expect(run(program)).toBe("ran\n");
    expect(() => run("exit 3")).toThrow(expect.objectContaining({ status: 3 }));
  },
);
