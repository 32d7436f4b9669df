/**
 * Goal: an imported job behaves as under cron.
 * Method: Debian's cron runs a crontab in its own mount and pid namespaces, with a sendmail that
 * writes files. A node runs the same crontab, with a mail channel. Each job records what it saw.
 *
 * @module-tag smoke
 */
import { spawn } from "node:child_process";
import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { userInfo } from "node:os";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { makeCertificate } from "../support/certificate.ts";
import { createCli } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { needs, needsNamespaces } from "../support/needs.ts";
import { startTestNode } from "../support/node.ts";
import { startMailReceiver } from "../support/receivers.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import { testTool } from "../support/test-tools.ts";

needs("openssl", "unshare");
needsNamespaces();

const crontab = String.raw`PATH=/usr/bin:/bin
GREETING = "good  morning"
LITERAL=$HOME/bin
COUNT=3000
MAILTO=ops@example.org
@reboot [ "$PWD" = "$HOME" ] && echo "$0 $SHELL $LOGNAME $PATH $GREETING $LITERAL 5\%" > seen/variables
@reboot cat > seen/input%it's%%$HOME \% done
@reboot cat > seen/no-input; echo ended >> seen/no-input
@reboot ./start.sh
@reboot (sh -c "sleep 4; echo alive > seen/subshell" >/dev/null 2>&1 &)
@reboot echo careful >&2
@reboot seq $COUNT; exit 3
MAILTO=""
@reboot (sleep 3; echo late && echo alive > seen/writer) &
@reboot echo unheard | tee seen/unmailed
`;
const [fileCount, mailCount] = [7, 2];

async function makeHome(): Promise<string> {
  const home = await tempDirectory();
  mkdirSync(join(home, "seen"));
  const script = '#!/bin/sh\nnohup sh -c "sleep 4; echo alive > seen/script" >/dev/null 2>&1 &\n';
  writeFileSync(join(home, "start.sh"), script, { mode: 0o755 });
  return home;
}

const filesIn = (directory: string) =>
  Object.fromEntries(
    readdirSync(directory).map((name) => [name, readFileSync(join(directory, name), "utf8")]),
  );

/** `mails` returns them whole. Of each, this keeps the lines that a job wrote. */
function observe(home: string, mails: () => string[]) {
  return eventually(
    "all jobs have ended",
    () => {
      const files = filesIn(join(home, "seen"));
      const outputs = mails().map(
        (mail) => mail.match(/^(?:careful|late|unheard|\d+)(?=\r?$)/gm)?.join(" ") ?? "",
      );
      const isWhole = Object.values(files).filter(Boolean).length === fileCount;
      return isWhole && outputs.length >= mailCount && { files, outputs: outputs.toSorted() };
    },
    60_000,
  );
}

async function underCron() {
  const home = await makeHome();
  copyFileSync(join(await testTool("cron"), "cron"), join(home, "cron"));
  mkdirSync(join(home, "mail"));
  writeFileSync(join(home, "crontab"), crontab, { mode: 0o600 });
  const sendmail = `#!/bin/sh\ncat > ${home}/$$ && mv ${home}/$$ ${home}/mail/`;
  writeFileSync(join(home, "sendmail"), sendmail, { mode: 0o755 });
  const script = `for hidden in /run /var/spool /usr/sbin /etc/cron.d
do [ ! -d $hidden ] || mount -t tmpfs none $hidden; done
[ ! -e /etc/crontab ] || mount --bind /dev/null /etc/crontab
mkdir -p /var/spool/cron/crontabs; cp -p crontab /var/spool/cron/crontabs/root
cp -p sendmail /usr/sbin/
mount --bind . "$1"; ./cron -f`;
  const words = ["--mount", "--pid", "--kill-child", "sh", "-ec", script, "sh", userInfo().homedir];
  const cron = spawn("unshare", words, { cwd: home, stdio: ["ignore", "inherit", "inherit"] });
  onTestFinished(() => void cron.kill("SIGKILL"));
  return observe(home, () => Object.values(filesIn(join(home, "mail"))));
}

test("a crontab has the same effects, and sends the same output, as under Debian's cron", async () => {
  const home = await makeHome();
  const smtp = await startMailReceiver(makeCertificate(home));
  onTestFinished(smtp.close);
  const channel = `kind = "mail"\nhost = "127.0.0.1"\nport = ${smtp.port}\ntls = "none"\nfrom = "node@example.org"`;
  writeFileSync(join(home, "config"), `[channels.ops]\n${channel}\nto = ["ops@example.org"]`);
  writeFileSync(join(home, "crontab"), crontab);
  writeFileSync(join(home, "other"), "MAILTO=ada@example.org\n@yearly true");
  const args = ["--config", join(home, "config"), "--slots", "1"];
  const node = await startTestNode({ args, environment: { HOME: home, LOGNAME: undefined } });
  onTestFinished(() => node.dispose());
  const cli = createCli(node.url);
  await cli.sleeping();
  const { err } = await cli.blanket(
    "schedule",
    "import",
    join(home, "crontab"),
    join(home, "other"),
    "--notify",
    "ops",
    "--paused",
  );
  expect(err.match(/\w+:\d+: warning: MAILTO/g)).toEqual(["other:2: warning: MAILTO"]);
  for (const { name } of await (await node.request("GET", "/schedule/")).json())
    await node.request("POST", `/schedule/${name}/run`);

  const [blanket, cron] = await Promise.all([
    observe(home, () => smtp.mails.map(({ raw }) => raw)),
    underCron(),
  ]);
  expect(blanket).toEqual(cron);
  expect(
    smtp.mails.map(({ raw }) => /^Subject:.*?\r\n(?! )/ms.exec(raw)[0].replaceAll("\r\n", "")),
  ).toContainEqual(expect.stringMatching(/cron-seq-\S+ failed/));
});
