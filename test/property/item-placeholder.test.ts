/**
 * Goal: `{}` is exactly the item, wherever it is written and whatever the item contains.
 * Method: random items and commands, run by one real bash process.
 */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import fc from "fast-check";
import { expect, test } from "vitest";

import { markColumns } from "../../src/cli/groups/column-placeholder.ts";
import { shellLineFor, shellLineWithItem } from "../../src/cli/groups/item-placeholder.ts";
import { shellWord } from "../../src/present/shell-word.ts";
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

test("bash reads {} as the item in one word", () => {
  needs("bash");
  const seed = Number(process.env["BLANKET_SEED"] ?? 1);
  const cases = fc.sample(fc.oneof(lineCase, lineCase, wordsCase, scriptCase), {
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

test.each(["bash", "sh"])("%s reads the forms of GNU parallel as parallel does", (shell) => {
  needs(shell);
  const part = fc.oneof(text, fc.constantFrom(".", "/", "-r", ".gz", "[a]"));
  const paths = fc.array(part, { maxLength: 5 }).map((parts) => parts.join(""));
  const items = ["a.d/b", "a/b.tar.gz", ...fc.sample(paths, { seed: 1, numRuns: 12 })];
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

test("bash reads a column as one word, in the command and in its dry run", () => {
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
  const cases = fc.sample(fc.tuple(text, column, around, shape), { seed, numRuns: 200 });
  const script = cases.flatMap(([Dst, form, [written], kind]) => {
    const word = written.replace("%", form);
    const command = {
      line: [`${print} ${word}`],
      script: ["sh", "-c", `${print} ${word}`],
      words: ["printf", "%s\\0", word.replaceAll(/['"]/g, "")],
    }[kind];
    const { words, warnings } = markColumns(command, ["src", "Dst"]);
    expect(warnings).toEqual([]);
    const shown = shellLineFor(words, { text: "a", variables: { src: "a", Dst } }, 1);
    return [shellLineWithItem(words, false), shown].map(
      (line) => `export src=a Dst=${shellWord(Dst)}; eval ${shellWord(line)}\n`,
    );
  });
  const output = execFileSync("bash", { input: script.join(""), encoding: "utf8" });
  const expected = cases.map(([Dst, , [, value]]) => value.replace("%", () => Dst));
  expect(output.split("\0").slice(0, -1)).toEqual(expected.flatMap((value) => [value, value]));
});

test("without columns, no command changes", () => {
  const part = fc.oneof(text, fc.constantFrom("{", "}", "{1}", "{a}", "{{.a}}", "{%}", "-c", "sh"));
  const word = fc.array(part, { maxLength: 6 }).map((parts) => parts.join(""));
  const seed = Number(process.env["BLANKET_SEED"] ?? 1);
  for (const command of fc.sample(fc.array(word, { minLength: 1, maxLength: 4 }), { seed })) {
    expect(markColumns(command, []).words).toEqual(command);
  }
});

test.each<[string[], RegExp]>([
  [["grep", "-E", "[0-9]{1}", "(ab){2}", "\\d{2}", "x{4}"], /^$/],
  [["echo ${name} ${1} \\{name} {a,b} {1..2} # {name}"], /^$/],
  [["awk '{print}' | jq -r '{other}'"], /^$/],
  [["grep -E 'a{2}'"], /regular expression.*\{\{\.name\}\}/],
  [["sed", "-E", "s/ {2}/x/"], /regular expression/],
  [["grep", "-E", "https?:/{2}"], /regular expression/],
  [['sed -e "s/{name}/$name/" letter.txt'], /program/],
  [["jq", "-r", "{name}"], /program/],
  [["awk -F , -v a=1 '{name}'"], /program/],
  [["python3", "-c", "print(f'{name}')"], /program/],
  [['bash -c "echo {{.name}}"'], /program/],
  [["docker", "ps", "--format={{.name}}"], /template/],
  [["curl", "-w", "%{name}"], /another program/],
  [["echo $(( {1} + 1 ))"], /quoted safely/],
  [["cat <<E\n{name}\nE"], /quoted safely/],
  [["echo", "{3}", "{Name}", "{{name}}"], /^(?:.*names no column.*\n?){3}$/],
  [["echo", "{%}", "{2.}", "{name/}", "{-1}", "{= s/a/b/ =}"], /^(?:.*GNU parallel.*\n?){5}$/],
])("%j stays as it is, and warns %s", (command, expected) => {
  const { words, warnings } = markColumns(command, ["id", "name"]);
  expect(words).toEqual(command);
  expect(warnings.join("\n")).toMatch(expected);
});

test.each<[string[], RegExp]>([
  [["echo", "{1}"], /use \{\} for the item/],
  [["echo", "img{1}.png"], /use \{\} for the item/],
  [['echo "got {1}"'], /use \{\} for the item/],
  [["grep", "-E", "[0-9]{1}", "x{4}", "{}"], /^$/],
  [["python3", "-c", "print('a {1}'.format(1, 2))"], /^$/],
])("without columns, %j warns %s", (command, expected) => {
  expect(markColumns(command, []).warnings.join("\n")).toMatch(expected);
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
