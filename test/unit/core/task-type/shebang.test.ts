/**
 * Goal: a command that starts with `#!` runs as that file would, in real shells.
 * @module-tag smoke
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";

import * as fc from "fast-check";
import { expect, it, onTestFinished } from "vitest";

import { readCommand } from "../../../../src/contract/task-type/command.ts";
import { parseTaskType } from "../../../../src/contract/task-type/file.ts";
import { markColumns } from "../../../../src/core/group/command/column-placeholder.ts";
import { shellLineWithItem } from "../../../../src/core/group/command/item-placeholder.ts";
import { shellLine } from "../../../../src/core/shell-word.ts";
import { evalCommand, withInterpreter } from "../../../../src/core/task-type/shebang.ts";
import { planCommand } from "../../../../src/engine/execution/run-plan.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

function run(script, { shell = "bash", command = script, isStrict = false } = {}) {
  const directory = mkdtempSync(`${tmpdir()}/she bang-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(`${directory}/upload.js`, "module.exports = 7;");
  const { status, stdout } = spawnSync(shell, ["-c", withInterpreter(command, script, isStrict)], {
    env: { PATH: process.env.PATH, DEFAULT_COMMAND: script, BLANKET_OUTPUT: `${directory}/out` },
    input: "input\n",
    encoding: "utf8",
  });
  expect(readdirSync(directory)).toEqual(["upload.js"]);
  return [status, stdout];
}

it.for([
  ["#!/bin/bash -e\nfalse\necho finished", 1, ""],
  ["\uFEFF\n  #! /usr/bin/env -S awk -f\n{ print $0 }", 0, "input\n"],
  ["#!/usr/bin/env bash -eo pipefail # strict\nfalse | true\necho finished", 1, ""],
  ["#!/bin/sh -e\n[[ a ]] && echo bash\nfalse\necho finished", 1, "bash\n"],
  ["#!/bin/sh -\necho $LINENO", 0, "2\n"],
  ['#!/bin/bash -e\ndirname "$0"', 0, ".\n"],
  ['#!/bin/sh\nif [[ ${BASH_SOURCE[0]} == "$0" ]]; then ls "${0%/*}"; fi', 0, "upload.js\n"],
  ['#!/bin/bash\n[ "$AGAIN" ] || AGAIN=1 exec "$0"\necho done', 0, "done\n"],
  ['#!/bin/bash\nhead -1 <"${0}"', 0, "#!/bin/bash\n"],
  ["#!/bin/bash\r\nset -e\r\necho one\r\nfalse\r\necho two\r\n", 1, "one\n"],
  ["#! a note\necho plain", 0, "plain\n"],
  ["#!/usr/bin/env node\r\nprocess.exit(require('./upload.js'))\r\n", 7, ""],
  ["#!/no/such/python\necho wrong", 127, ""],
])("runs %j", ([script, ...result]) => {
  expect(run(script)).toEqual(result);
  expect(run(script, { command: evalCommand })).toEqual(result);
});

it("keeps a strict shell strict beside the line's options", () => {
  expect(run("#!/bin/bash -f\necho /*; false; echo on", { isStrict: true })).toEqual([1, "/*\n"]);
});

it("hands any text to the interpreter unchanged, also where bash is missing", async () => {
  const text = fc.string({ unit: fc.constantFrom(..."'\"\\$`%#!\n{é ".split(""), "#!") });
  await fc.assert(
    fc.property(text, fc.constantFrom("bash", "sh"), (body, shell) => {
      expect(run(`#!/bin/cat\n${body}`, { shell })).toEqual([0, `#!/bin/cat\n${body}\n`]);
    }),
    { seed: 83, numRuns: 20 },
  );
});

it("keeps the code that imported jobs have stored", () => {
  expect(withInterpreter("#!/bin/sh -e\nx")).toMatchInlineSnapshot(`
    "exec "\${BASH:-/bin/sh}" '-e' -c '#!/bin/sh -e
    x' bash"
  `);
  expect(withInterpreter("#!/bin/cat\nx").split(" && ")).toMatchInlineSnapshot(`
    [
      "blanket_script=$(command -p dirname "\${BLANKET_OUTPUT:-.}")/.blanket-script-$$",
      "trap 'command -p rm -f "$blanket_script"' EXIT",
      "(umask 077; set -- '#!/bin/cat
    x'; printf '#!%s\\n' "\${1#*\\#!}" >"$blanket_script")",
      "'/bin/cat' "$blanket_script"",
    ]
  `);
});

it("refuses a template under another interpreter, unless the type names its executor", () => {
  const script = "#!/usr/bin/env python3\nprint {{.NAME}}";
  expect(readCommand(script, { executor: "bash" }).problems[0].message).toContain(
    "not for python3",
  );
  expect(readCommand(script, { executor: "bash", namesBash: true }).kind).toBe("command");
  expect(readCommand("#!/bin/zsh\necho {{.NAME}}", { executor: "bash" }).kind).toBe("command");
});

it.for([
  [{}, {}, "#!/bin/cat\necho bash\n"],
  [{ strict_shell: true }, {}, "#!/bin/cat\necho bash\n"],
  [{ executor: "bash" }, {}, "bash\n"],
  [{}, { executor: "bash" }, "bash\n"],
  [{ executor: "sh" }, {}, "bash\n"],
])("runs a step's script with %j in the file and %j in the step", async ([file, step, output]) => {
  const steps = { one: { ...step, command: "#!/bin/cat\necho bash" } };
  const { type } = parseTaskType("flow", { ...file, steps });
  const { argv } = planCommand({}, type.steps[0].work.type, { environment: {}, files: [] });
  const options = { cwd: await tempDirectory(), encoding: "utf8" };
  expect(spawnSync(argv[0], argv.slice(1), options).stdout).toBe(output);
});

it("refuses words after a script, which would all be taken for a program and its arguments", () => {
  expect(() => shellLine(["#!/bin/sh\necho $1", "a"])).toThrow("takes no arguments");
});

it("leaves the braces of another language alone in an array", () => {
  const script = '#!/usr/bin/python3\nseen = {}\nprint(f"{lr}")';
  const words = markColumns([script], { columns: ["lr"] });
  expect(shellLineWithItem(words, false)).toBe(script);
});
