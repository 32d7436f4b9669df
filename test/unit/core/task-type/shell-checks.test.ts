/**
 * @module-tag smoke
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";

import { describe, test } from "vitest";

import { evalCommand } from "../../../../src/core/task-type/shebang.ts";
import { withChecks } from "../../../../src/core/task-type/shell-checks.ts";
import { failureName } from "../../../../src/core/task-type/shell-traps.ts";
import { readFailure, withFailure } from "../../../../src/core/task/shell-verdict.ts";
import { needs } from "../../../support/needs.ts";
import { shellTable } from "../../../support/shell-cases.ts";

needs("bash", "dash", "setsid");

const crash = "sh -c 'exit 3'";
const talker = `sh -c 'trap "" PIPE; exec seq 1000000' 2>/dev/null`;

/** Runs a command in an empty directory, and kills what it leaves. */
async function run(command, variables, { shell = "bash", hasDirectory = true } = {}) {
  const root = await mkdtemp(`${tmpdir()}/blanket-shell-`);
  mkdirSync(`${root}/work`);
  const BLANKET_OUTPUT = hasDirectory ? `${root}/blanket.output` : "blanket.output";
  const redirected = ["-c", 'exec "$@" >../stdout 2>../stderr', "sh", shell, "-c", command];
  const child = spawn("sh", redirected, {
    cwd: `${root}/work`,
    env: { PATH: process.env.PATH, BLANKET_OUTPUT, ...variables },
    stdio: "ignore",
    detached: true,
  });
  const [exitCode] = await once(child, "exit");
  const read = (name) =>
    existsSync(`${root}/${name}`) ? readFileSync(`${root}/${name}`, "utf8") : "";
  const end = { kind: exitCode === 0 ? "success" : "error", exitCode };
  const hasReport = existsSync(`${root}/${failureName}`);
  const outcome = withFailure(end, hasReport ? readFailure(read(failureName)) : undefined);
  const output = { stdout: read("stdout"), stderr: read("stderr") };
  await once(spawn("sh", ["-c", `kill -9 -${child.pid}`], { stdio: "ignore" }), "exit");
  await rm(root, { recursive: true });
  return { exitCode, outcome, output };
}

function runChecked(command, given = {}, options = {}) {
  const checked = withChecks(command, given, options.isOwnVerdict ?? false);
  return run(checked.command, { ...given, ...checked.variables }, options);
}

const cases = [
  ...shellTable,
  // The line and the program.
  [`echo a\n\nMODE=1 ${crash}\nfalse\necho b`, "sh failed on line 3"],
  [`echo a | ${crash} | cat; echo b`, "sh failed on line 1"],
  [`${crash} |& cat |\n cat`, "sh failed on line 1"],
  [`true\necho a | ${crash}\necho b`, "sh failed on line 2"],
  [`true\n${crash} | while read x; do :; done`, "sh failed on line 2"],
  ["f() { return 4; }\nf\necho b", "f failed on line 2"],
  ["source ./missing; echo b", "source failed on line 1"],
  ["true\n(exit 4)\necho b", "a command failed on line 2"],
  ["true | true\nfalse && echo b", "false failed on line 2"],
  [`${crash} | cat || true`, "sh failed on line 1"],
  ["set -eu\nfalse\necho b", "false failed on line 2"],
  ["false; exec true", "false failed on line 1"],
  ["false; [ -f none ] && exit 0; echo b", "false failed on line 1"],
  ["false; if true; then exit 0; fi"],
  ["false; finish() { exit 0; }; finish"],
  ["false; (exit 0); echo b", "false failed on line 1"],
  ["# $? is not read\nfalse\necho b", "false failed on line 2"],
  ["while read x; do :; done < missing; echo b", "the redirection of a loop or a block failed"],
  ["echo a | cat; let x=1; { echo a; } > no/file; echo b", "the redirection"],
  [`command="${crash} | cat"; eval $command; echo b`, "sh failed on line 1"],
  ['false || eval "$NOTHING" || echo lost; false || eval $NOTHING; echo b'],
  [`command='cat <<E\na\nE'; eval "$command"; eval "cat <<E\nb\nE"`],
  // Bash skips the rest of a top-level command after an error in an expansion.
  ["true\nx=$((08+1)); echo a\necho b", "bash abandoned the command on line 2"],
  ["echo $((1.5*2)) # a\n\n# b\necho b | cat", "command on line 1"],
  ["echo $((1 << n))\nfor i in 1 0; do\n echo $((1/i))\ndone;\necho b", "command on line 2"],
  ["true; echo $((08)) # a", "command on line 1"],
  ["echo '<<E'; x=$(cat <<E\na\nE\n)\necho $((08))\necho b", "command on line 5"],
  ["echo ${a b}\necho b", "command on line 1"],
  ["echo $[1/0]\necho b", "command on line 1"],
  ["true & wait; echo ${{ a }} && true &\nwait", "a background job failed"],
  ["f()\n{\n echo $((1/0))\n}\nf\necho b", "command on line 5"],
  ["if [ $((08)) = 8 ]; then echo a; else echo b; fi\necho c", "command on line 1"],
  ["case a in\n done) ;;\n a) echo ${x:08}${PWD:08};;\nesac\necho b", "command on line 1"],
  ["UID=5; echo a\necho b", "command on line 1"],
  ["shopt -s failglob\necho none*\necho b", "command on line 2"],
  ["set -eu\n[ $((1)) = 2 ] && echo a\n! echo ${x-b} c\necho $_ $LINENO"],
  ["cat <<E &&\n$((1))\nE\n [[ ${x-} ||\n a ]]\na=(\n $((1))\n)\nset -x\necho ${a[0]}\necho b"],
  ["echo $((1))\r\necho b\r\n"],
  // Before version 5.1, bash runs no trap if the redirection of a compound command fails.
  ["for i in 1; do if true; then :; fi <missing; done | cat", "the redirection"],
  ["((0)); { echo a; } 2>&1 >no/file\necho b", "the redirection"],
  ["{ :; } <missing || echo a; if { :; } <missing; then :; fi; { { :; } <missing; :; } | cat || :"],
  ["f() { { :; } <missing; { echo a; } >log; }; f; export -f f; bash -c f 2>/dev/null"],
  ["set -e; { echo a b; false && :; } >log; echo $_; { echo c >&2; } 2>log; cat log"],
  // Subshells.
  ["{ false; echo a; } 2>&1 | tee log", "false failed on line 1"],
  [`(cd .; ${crash} | cat); echo b`, "sh failed on line 1"],
  [`for i in 1; do ${crash} | cat; done | cat`, "sh failed on line 1"],
  [`{ echo a; ${crash} | cat; } | cat`, "sh failed on line 1"],
  [
    "set -e; for i in 1 2; do echo $i | cat; [ $i = 3 ] && echo a; done | cat || true; echo b",
    "line 1",
  ],
  ["f() { for i in 1; do echo a | cat; done | cat & wait $!; }; export -f f; bash -c f; echo b"],
  ["sum=$(cat missing | cksum); echo $sum", "cat failed on line 1"],
  ["echo $(cat missing)", "cat failed on line 1"],
  ["while read x; do :; done < <(cat missing)", "cat failed on line 1"],
  ['if [ -z "$(false)" ]; then echo a; fi; (false; true) || true; x=$(false) || echo b'],
  ["{ seq 1000000; seq 9; } | head -1; x=$(seq 1000000 | head -1); echo $x"],
  // Readers that end early.
  [`${talker} | head -1; echo a | cat | cat; for i in 1; do :; done; true & wait`],
  [`for i in 1 2; do ${talker} | cat | head -1; done`],
  [`${talker} | grep -qw 5 && echo found`],
  [`${talker} | head -1; false | tee log`, "false failed on line 1"],
  [`${crash} | grep loss | head -3; echo b`, "sh failed on line 1"],
  ["set -o pipefail; yes | head -1; echo b"],
  [`set -o pipefail; ${crash} | cat; echo b`, "sh failed on line 1"],
  ["no_such | head -1", "no_such failed on line 1"],
  // A status that is a value.
  ["i=0; ((i++)); let j=0; IFS= read -r -d '' text <<< a; echo $i $text"],
  ["! true; while false; do :; done; false && echo a; echo b"],
  // Background jobs.
  [`${crash} | tee log & sleep 0.2; sleep 0.2; wait`, "sh failed on line 1"],
  [`echo a | ${crash} & wait`, "sh failed on line 1"],
  [`(${crash} | tee log) & wait`, "sh failed on line 1"],
  [`${crash} & (sleep 0.1) & sleep 0.3; wait`, "sh failed on line 1"],
  ["( { exit 3; } & wait; echo a )", "a background job failed"],
  ["cat <(:) & wait; cat <(:); (wait; echo a)"],
  ["(exit 3) & wait", "a background job failed"],
  [`echo a | ${crash} & wait; kill %2 2>/dev/null || true`, "sh failed on line 1"],
  [`sleep 60 & ${crash} | tee log & wait $!; kill %1`, "sh failed on line 1"],
  [
    `trap 'kill $(jobs -p) 2>/dev/null' EXIT; for i in 1 2; do ${crash} | cat & done; wait`,
    "sh failed on line 1",
  ],
  [
    `(while :; do sleep 1; done) & m=$!; ${crash} | cat & p=$!; echo a; wait $p; kill $m`,
    "sh failed on line 1",
  ],
  [`${crash} | cat & p=$!; while kill -0 $p 2>/dev/null; do sleep 0.1; done`, "sh failed"],
  ["yes | wc -l & p=$!; (sleep 0.2; kill $p) & wait 2>/dev/null; echo b"],
  ["trap : USR1; (sleep 0.2; kill -USR1 $$) & sleep 60 | cat & wait $!; kill %sleep; wait"],
  [`${crash} &\npid=$!\nwait $pid\necho b`, "sh failed on line 1"],
  [`${crash} & a=$!; true & wait $a $!`, "sh failed on line 1"],
  [`${crash} & sleep 0.3`, "sh failed on line 1"],
  ["no_such 2>/dev/null & wait", "no_such failed on line 1"],
  [`trap 'kill $(jobs -p) 2>/dev/null' EXIT; ${crash} & wait`, "sh failed on line 1"],
  [`${crash} & wait $! || echo handled; wait`],
  ["sleep 60 & pid=$!; sleep 0.2; kill $pid; wait $pid 2>/dev/null; echo b"],
  ["(cd / && sleep 60) & sleep 0.1; kill $!; wait 2>/dev/null"],
  ["cd / && sleep 60 & sleep 0.1; kill $!; wait 2>/dev/null"],
  [
    `sleep 60 & monitor=$!; ${crash} | tee log & wait $!; kill "$monitor" 2>/dev/null`,
    "sh failed on line 1",
  ],
  ["sleep 60 & monitor=$!; sh -c 'exit 139' & wait $!; kill $monitor", "sh failed on line 1"],
  ["sleep 60 | cat & sleep 0.2; kill %1; wait; echo b"],
  ["sleep 60 & { false; echo a; } | cat; kill %1", "false failed on line 1"],
  ["while sleep 60 | cat; do :; done & sleep 0.2; kill $!; wait; echo b"],
  ["trap 'kill $pid' EXIT; sleep 60 & pid=$!; sleep 0.2"],
  ["trap 'echo saved' USR1; (sleep 0.2; kill -USR1 $$; sleep 60) & wait; echo b; kill %1"],
  ["exec 3> >(cat); true & wait $!; echo b"],
  ["sleep 0.2 & true"],
  ["sleep 60 & if true; then exit 0; fi", "background jobs (sleep)"],
  ["sleep 60 & echo $?", "its shell ended before its background jobs"],
  ["#!/bin/bash\nsleep 60 &", "its shell ended before its background jobs"],
  // Nothing of the checks shows.
  ["true & set -x; echo a; wait; false || echo b"],
  [
    "set -- a b; [[ ab =~ (b) ]]; echo x y; echo $_ $# $0 $LINENO ${BASH_REMATCH[1]}; env | grep -c ^BLANKET_S || true",
  ],
  ["set -euC; IFS=:; echo a | cat; true & true & wait; echo b"],
  ["trap 'echo bye >&2; false' EXIT; echo a; echo b"],
  ["echo a; cat <<EOF\nb | c & d"],
  ["case a in a|b) echo $((1 | 2 & 3)); ((1 | 2 & 3));; esac; echo 'a | b & c'"],
  [
    "case ok in\n done | 'a b' | ok) echo a;;\nesac; [[ 'a & b' =~ (a & b) ]] && echo b; true & wait",
  ],
  ["shopt -s extglob\necho @(a|b)"],
];

const forms = {
  type: (script) => [script, {}],
  run: (script) => [evalCommand, { DEFAULT_COMMAND: script }],
};

describe.concurrent.each(Object.keys(forms))("as the command of a %s", (form) => {
  test.for(cases)("%j", async ([script, reason], { expect }) => {
    const [command, given] = forms[form](script);
    const [plain, checked] = await Promise.all([run(command, given), runChecked(command, given)]);
    expect(checked.output).toEqual(plain.output);
    if (reason === undefined) expect(checked.outcome).toEqual({ kind: "success", exitCode: 0 });
    else
      expect(checked.outcome).toMatchObject({
        kind: "error",
        reason: expect.stringContaining(reason),
      });
  });
});

describe.concurrent("the checks", () => {
  test.for(["true", "cd . && python train.py 'a; b' 2>&1 || true", "# a | b\necho $((1 + 2))\n"])(
    "leave %j as it is, because its exit code says all",
    (command, { expect }) => {
      expect(withChecks(command, {}, false)).toEqual({ command, variables: {} });
    },
  );

  test.for(["echo a; true &&", "echo a; true | # b", "echo a; echo 'b"])(
    "do not complete %j",
    async (command, { expect }) => {
      expect(await runChecked(command)).toEqual(await run(command, {}));
    },
  );

  test("keep the script's own exit code, or else give that of the first failure", async ({
    expect,
  }) => {
    expect((await runChecked(`false; ${crash}`)).outcome).toMatchObject({ exitCode: 3 });
    expect((await runChecked("true; false && true")).outcome).toEqual({
      kind: "error",
      exitCode: 1,
    });
    expect(await runChecked(`${crash}; false; true`)).toMatchObject({ exitCode: 3 });
  });

  test("leave a long script short enough to start", async ({ expect }) => {
    const DEFAULT_COMMAND = "i=$((i + 1))\n".repeat(2_000);
    expect((await runChecked(evalCommand, { DEFAULT_COMMAND })).outcome.kind).toBe("success");
  });

  test("name no argument", async ({ expect }) => {
    const { outcome } = await runChecked(
      "PIN=1234 sudo -p hunter2 2>/dev/null; hunter2=$(false); :",
    );
    expect(outcome).toMatchObject({ kind: "error", cause: "exit-code" });
    expect(outcome.reason).not.toMatch(/1234|hunter2/);
  });

  test("see the last pipeline of an item that is a command", async ({ expect }) => {
    const DEFAULT_COMMAND = '# blanket run: {}\nif false; then :; else eval "$BLANKET_ITEM"; fi';
    const runItem = (BLANKET_ITEM) => runChecked(evalCommand, { DEFAULT_COMMAND, BLANKET_ITEM });
    expect((await runItem(`${crash} | cat`)).outcome.reason).toContain("sh failed on line 1");
    expect((await runItem(`${crash} | cat & wait`)).outcome.reason).toContain(
      "sh failed on line 1",
    );
    expect((await runItem("false; echo $?")).outcome.kind).toBe("success");
  });

  test("see the last pipeline of a variable that is evaluated", async ({ expect }) => {
    const { outcome } = await runChecked('eval "$JOB"', { JOB: `${crash} | cat` });
    expect(outcome.reason).toContain("sh failed on line 1");
  });

  test("see an expansion error in a variable that is evaluated", async ({ expect }) => {
    const JOB = "true\necho $((1/0))";
    const { outcome } = await runChecked('eval "$JOB"; echo b', { JOB });
    expect(outcome.reason).toContain("bash abandoned the command on line 2");
    const changed = await runChecked('JOB="echo a"; eval "$JOB"', { JOB });
    expect(changed.output).toEqual({ stdout: "a\n", stderr: "" });
    const { command, variables } = withChecks('eval "$JOB"', { JOB }, false);
    expect((await run(command, { ...variables, JOB: "echo a" })).output).toEqual(changed.output);
  });

  test("report a failure after the script has deleted its directory's files", async ({
    expect,
  }) => {
    const { outcome } = await runChecked(`false; rm ../${failureName}`);
    expect(outcome.reason).toContain("false failed on line 1");
  });

  test("fail a script whose subshell had no room to write its report", async ({ expect }) => {
    const { outcome } = await runChecked("(trap '' XFSZ; ulimit -f 0; false; true); echo b");
    expect(outcome).toMatchObject({ kind: "error", reason: expect.stringContaining("no room") });
  });

  test("tell an external worker by the exit code and the log", async ({ expect }) => {
    const { exitCode, output } = await runChecked(`\n${crash}; true`, {}, { hasDirectory: false });
    expect(exitCode).toBe(3);
    expect(output.stderr).toContain("line 2");
  });

  test("leave the verdict to a shell that is not bash", async ({ expect }) => {
    expect(await runChecked("false; echo a", {}, { shell: "dash" })).toMatchObject({ exitCode: 0 });
    const marked = "set -u\n{ echo $((1)); } >log\ncat log";
    expect(await runChecked(marked, {}, { shell: "dash" })).toEqual(await run(marked, {}));
    expect(await runChecked(`true; ${crash}`, {}, { shell: "dash" })).toMatchObject({
      exitCode: 3,
    });
  });

  test("let a daemon stay", async ({ expect }) => {
    expect((await runChecked("setsid sleep 3 & sleep 0.2")).outcome.kind).toBe("success");
  });
});
