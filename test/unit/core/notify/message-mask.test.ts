/** Goal: a message names a job's program, and quotes none of its arguments or hidden values. */
import { createHash } from "node:crypto";

import * as fc from "fast-check";
import { expect, test } from "vitest";

import { createMessageMask } from "../../../../src/core/notify/message-mask.ts";
import {
  nameInMessage,
  titleWithoutArguments,
} from "../../../../src/core/schedule/imported-name.ts";
import {
  callsIn,
  expandedCalls,
  mainProgram,
} from "../../../../src/core/task-type/command-words.ts";

const maskOf = (command: string, fields = {}) =>
  createMessageMask({ calls: callsIn(command), variables: {}, sealed: {}, secrets: [], ...fields });

test.each([
  ["mysqldump -uroot -pHunter2 shop", "mysqldump"],
  ["A=1 PASS='correct horse' /usr/bin/restic backup", "restic"],
  ['PASS=$(cat "a b") restic', "restic"],
  ["cd /srv && sudo $HOME/bin/backup.sh x", "backup.sh"],
  ["set -x; export A=b; B=c\n# a note\n'make' all", "make"],
  ["./backup.sh>log 2>&1", "backup.sh"],
  ["[ -x /bin/foo ] && foo", "foo"],
  ["sudo -u postgres pg_dump", "sudo"],
  ["#!/usr/bin/env python3\nhunter2\n", "python3"],
  ["$TOOL hunter2", undefined],
  ["'my tool' x", undefined],
  [">log tool", undefined],
  ["for x in a b; do tool; done", undefined],
  ["PASS='unclosed horse tool", undefined],
  ["", undefined],
])("the program of %j is %j", (command, program) => {
  expect(mainProgram(callsIn(command))).toBe(program);
});

test("a variable that is run as code stands for its value", () => {
  const variables = { A: 'bash -c "$B"', B: "mysql -pabc", C: 'eval "$C"' };
  expect(mainProgram(expandedCalls('eval "$A"', variables))).toBe("mysql");
  expect(mainProgram(expandedCalls('eval "$C"', variables))).toBe("eval");
});

test.each([
  ["mysql -pabc shop", "+ mysql -pabc shop", "+ mysql ***"],
  ["mysql -pabc shop", "mysql: unknown option '-pabc'", "mysql: unknown option '***'"],
  ["mysql -pHunter2", "Hunter2 is wrong", "*** is wrong"],
  [
    "unlock 4821",
    "wrong PIN 4821. Tried pin4821, not 148210",
    "wrong PIN ***. Tried pin***, not 148210",
  ],
  ["mysql -pabc12", "denied: password=abc12", "denied: password=***"],
  ["mysql -uroot", "denied for 'root' in chroot", "denied for '***' in chroot"],
  ["unlock 'a$.b'", "(a$.b)", "(***)"],
  ["dump --password=Hunter2", "bad password: Hunter2", "bad password: ***"],
  ["curl -u me:Hun$#er2 x", "argv: ['Hun$#er2']", "argv: ['***']"],
  ["curl -H 'Authorization: Bearer abc.def'", "token abc.def expired", "token *** expired"],
  ["psql pg://me:Hunter2@db/a", "no login with Hunter2", "no login with ***"],
  ["P=abc tool", "+ P=abc", "+ ***"],
  ["sh -c 'tool -pHunter2'", "line 1: tool -pHunter2", "line 1: *** ***"],
  ["ftp <<EOF\nHunter2\nEOF\nls", "?Invalid: Hunter2", "?Invalid: ***"],
  ["echo swordfish | su", "su said swordfish", "su said ***"],
  ['#!/usr/bin/python3\nraise KeyError("swordfish")', "KeyError: swordfish", "KeyError: ***"],
  ['#!/usr/bin/python3\nlogin("bob", "xyz", "PIN 4821")', "bob xyz 4821", "*** *** ***"],
  ["echo Hunter2", "Hunter2", "***"],
  ["tool Hunter2", "Hun\u001B[1mter2", "***"],
  ["tool Hunter2", "[cut: the last 9 of 99 bytes]\nter2 x", "[cut: the last 9 of 99 bytes]\n x"],
])("for %j, the log %j becomes %j", (command, log, shown) => {
  expect(maskOf(command).log(log)).toBe(shown);
});

test.each([
  ["mysqldump -uroot shop", "Access denied in the workshop (using password: YES)"],
  ["curl --connect-timeout 5 -f x", "curl: (7) Failed to connect"],
  ['backup || echo "backup failed, nothing copied" >&2', "backup failed, nothing copied"],
  ['#!/usr/bin/python3\nsys.exit(f"only {free_gb} GB free")', "only 12 GB free"],
  ["# retries if the connection fails\ntool", "connection refused"],
])("for %j, the log %j stays", (command, log) => {
  expect(maskOf(command).log(log)).toBe(log);
});

test("hidden, sealed and secret values are masked unless they have one character", () => {
  const mask = maskOf("true", {
    variables: { MAX_TOKENS: "40", API_KEY: "e", TOKEN: "", DB: "pg://me:pw@db", N: "public" },
    sealed: { MY_KEY: "xy", SETTING: "private", MODE: "on", SHLVL: "1" },
    secrets: ["s3"],
  });
  expect(mask.text("40 e pw public -pxy private on only 1 s3")).toBe(
    "*** e *** public -p*** *** *** only 1 ***",
  );
  expect(mask.log("BLANKET_TASK_TOKEN=abc\nLANG=C")).toBe("BLANKET_TASK_TOKEN=***\nLANG=C");
});

const sha256 = (text) => createHash("sha256").update(text).digest("hex");

test.each([
  ["cron-horse-3fa94c-rabbit", "P='correct horse' dump", "cron-dump-***-rabbit"],
  ["cron-horse-3fa94c", "$TOOL horse", "cron-job-***"],
  ["cron-sudo-3fa94c", "sudo dump", "cron-sudo-***"],
  ["cron-my-facade-3fa94c-2", "my", "cron-my-***-***-2"],
  ["nightly", "dump nightly", "nightly"],
])("the name %j of %j is sent as %j", (name, command, shown) => {
  expect(nameInMessage(name, callsIn(command), sha256)).toBe(shown);
});

test("the name that its author gave an anacron job stays", () => {
  const name = `cron-daily-${sha256('["daily"]').slice(0, 6)}`;
  expect(nameInMessage(name, callsIn("run-parts /x"), sha256)).toBe(name);
});

test("an argument is masked whatever follows it, and any text can be read", async () => {
  const parts = [..." \n'\"`\\$(){}<>|&;#=".split(""), "<<E", "a", "-p", "echo"];
  const noise = fc.array(fc.constantFrom(...parts)).map((all) => all.join(""));
  const form = fc.constantFrom("X", "-pX", "--a=X", "me:X", "'a X'", '"a: X"', "pg://u:X@h/");
  await fc.assert(
    fc.property(form, fc.constantFrom("Hunter2", "4821", "xyz12"), noise, (word, value, rest) => {
      const command = `tool ${word.replace("X", value)} ${rest}`;
      expect(mainProgram(callsIn(command))).toBe("tool");
      expect(maskOf(command).log(`${command}\n${value}.`)).not.toContain(value);
    }),
    { seed: 1, numRuns: 300 },
  );
});

test.each([
  ["$HOME/bin/dump -ubackup -pHunter2pw test", "$HOME/bin/dump"],
  ["was: curl https://ada:Hunter2pw@example.org", "was: curl"],
  ["--password Hunter2pw", undefined],
  ["Backup: sync /srv/photos - twice a day", "Backup: sync /srv/photos - twice a day"],
])("the crontab comment %j is %j in a message", (title, shown) => {
  expect(titleWithoutArguments(title)).toBe(shown);
});
