import { execFileSync } from "node:child_process";

import * as fc from "fast-check";
import { expect, test } from "vitest";

import {
  isSystemdUnit,
  hasSeveralJobs,
  parseUnit,
  wordsOf,
} from "../../../src/calendar/systemd-unit.ts";
import { replacementOf } from "../../../src/cli/crontab/timer-commands.ts";

const envFiles = { "/a.env": "# B=1\n A=nas\n", "/closed.env": undefined };
const readEnvFile = (path) => ({ isMissing: !(path in envFiles), text: envFiles[path] });
const context = { name: "job", node: "rabbit", home: "/home/ada", readEnvFile };
const replace = (...lines) => replacementOf(parseUnit(lines.join("\r\n")), context);
/** What a shell prints with this line. */
const run = (line) => execFileSync("sh", ["-c", line], { encoding: "utf8", env: { TWO: "a b" } });
const argumentsOf = (command) =>
  run(command.replace("blanket schedule add", String.raw`printf '%s\n'`))
    .trimEnd()
    .split("\n");

test("a timer and its service become one command, and the rest is named", () => {
  const { commands, notes } = replace(
    "[Unit]\nDescription=Ada's photos\nConditionACPower=true",
    "[Timer]\nOnCalendar = Sat *-*-* 06:00:00 UTC\nPersistent=yes\nRandomizedDelaySec=600",
    '[Service]\nType=oneshot\nUser=ada\nWorkingDirectory=~\nEnvironment="A=b c" TOKEN=hush',
    "ExecStart=%h/copy \\\n# a comment\n  --all",
  );
  expect(commands.map(argumentsOf)).toEqual([
    [
      ["job", "0 6 * * sat", "--tz", "UTC", "-t", "node:rabbit", "--title", "Ada's photos"],
      ["--catch-up-window", "0", "--jitter", "600s", "--cwd", "/home/ada", "-e", "A=b c"],
      ["--", "/home/ada/copy", "--all"],
    ].flat(),
  ]);
  expect(notes.join()).toMatch(/--secret TOKEN.*ConditionACPower, User\./);
  expect(notes.join()).not.toContain("hush");
});

test("an env file overrides Environment, as in systemd, and an optional one may be missing", () => {
  const service = "[Service]\nExecStart=true\nEnvironment=A=1 B=2";
  const { commands } = replace(service, "EnvironmentFile=/a.env\nEnvironmentFile=-/gone.env");
  expect(commands[0]).toContain(" -e 'B=2' --env-file /a.env -- ");
  expect(commands[0]).not.toContain("A=1");
  const closed = replace(service, "EnvironmentFile=-/closed.env");
  expect(closed.commands[0]).toContain("--env-file /closed.env");
  expect(closed.notes.join()).toContain("/closed.env");
});

test.each([
  ["OnCalendar=daily\nOnCalendar=weekly", ["0 0 * * *", "0 0 * * mon"]],
  ["OnBootSec=5\nOnUnitActiveSec=1h\nOnCalendar=\nOnCalendar=hourly", ["0 * * * *"]],
  ["OnBootSec=15min\nOnUnitActiveSec=1h 30min", ["@every 1h 30min"]],
  ["OnBootSec=15min", ["@reboot"]],
  ["OnBootSec=15min\nOnUnitInactiveSec=1h", ["WHEN"]],
  ["OnUnitActiveSec=1M", ["WHEN"]],
  ["OnCalendar=Fri *-*-13", ["WHEN"]],
  ["", ["WHEN"]],
])("the timer %j runs at %j", (timer, times) => {
  expect(replace("[Timer]", timer).commands.map((each) => argumentsOf(each)[1])).toEqual(times);
});

test.each([
  ["ExecStart=printf [%%s] * > '' \"it's\"", "[*][>][][it's]"],
  ["ExecStart=printf [%%s] $TWO ${TWO} x$TWO $$TWO", "[a][b][a b][x$TWO][$TWO]"],
  ["ExecStart=sh -c 'printf 1 | tr 1 2'", "2"],
  ["ExecStart=printf 2\nExecStartPre=-false\nExecStartPre=+printf 1", "12"],
  ["ExecStart=printf 1\nExecStart=\nExecStart=printf '2'", "2"],
])("the command for %j prints %j", (service, output) => {
  const words = argumentsOf(replace("[Service]", service).commands[0]);
  expect(run(words.slice(words.indexOf("--") + 1).join(" "))).toBe(output);
});

test.each(["dump %i", "@sh name", "a ; b", 'echo "open', String.raw`echo \x41`])(
  "ExecStart=%s is left to the user",
  (line) => expect(replace("[Service]", `ExecStart=${line}`).commands[0]).toMatch(/-- COMMAND$/),
);

test("a crontab that mentions a section is no unit", () => {
  expect(isSystemdUnit("# [Unit]\n@daily echo [Timer]")).toBe(false);
  expect(isSystemdUnit("# photos\r\n\r\n[Timer]\r\n")).toBe(true);
});

test("quoted words are read back, and no text breaks the reader", async () => {
  const quote = (word) => `"${word.replaceAll(/["\\]/g, String.raw`\$&`)}"`;
  await fc.assert(
    fc.property(fc.array(fc.string()), (words) => {
      expect(wordsOf(words.map(quote).join(" "))).toEqual(words);
      const lines = words.map((word) => `ExecStart=${word}\nEnvironment=${word}`);
      expect(replace("[Service]", ...lines).commands).toHaveLength(1);
    }),
  );
});

test("several timers in one text are not read as one, unlike a timer with its drop-in", () => {
  const timer = "# /etc/systemd/system/a.timer\n[Timer]\nOnCalendar=daily\n";
  const service = "# /etc/systemd/system/a.service\n[Service]\nExecStart=/bin/a\n";
  const dropIn = "# /etc/systemd/system/a.timer.d/override.conf\n[Timer]\nOnCalendar=weekly\n";
  expect(hasSeveralJobs(timer + dropIn + service)).toBe(false);
  expect(hasSeveralJobs(timer + dropIn + timer.replace("a.timer", "b.timer"))).toBe(true);
  expect(hasSeveralJobs(timer + service + service)).toBe(true);
});
