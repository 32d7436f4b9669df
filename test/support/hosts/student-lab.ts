/** A GPU lab with accounts on two machines. ada and ben are students, and rabbit receives mail. */
import { quoteWord } from "../../../src/core/task-type/template.ts";
import { eventually } from "../eventually.ts";
import { writeNvidiaSmi } from "../nvidia-smi.ts";
import { printedLines } from "./lab.ts";
import type { Login, Machines, SystemdMachine } from "./systemd-machines.ts";

type Site = Machines<readonly ["rabbit", "otter"]>;

export interface Mail {
  /** The recipients in the envelope. */
  readonly to: readonly string[];
  /** The headers and the body. */
  readonly text: string;
}

export const labConfig = "/etc/blanket/blanket.toml";
const mailbox = "/root/mails.jsonl";

const mailChannel = `
[channels.mail]
kind = "mail"
host = "rabbit"
tls = "none"
from = "blanket@lab.test"
to = ["{owner}@lab.test"]
`;

const mailServer = `
const { SMTPServer } = require("/mnt/blanket/node_modules/smtp-server");
async function onData(stream, { envelope }, done) {
  const text = await require("node:stream/consumers").text(stream);
  const to = envelope.rcptTo.map(({ address }) => address);
  require("node:fs").appendFileSync("${mailbox}", JSON.stringify({ to, text }) + "\\n");
  done();
}
new SMTPServer({ authOptional: true, disableReverseLookup: true, onData }).listen(25);
`;

const mailUnit = `
[Service]
ExecStart=/mnt/blanket/node_modules/.bin/node /root/mail.cjs
Restart=always
[Install]
WantedBy=multi-user.target
`;

/** Puts ada and ben into the group `lab`. ben has another uid on each machine. */
export async function addStudents(machines: readonly SystemdMachine[]): Promise<void> {
  for (const [place, { root }] of machines.entries()) {
    await root.output(`set -e; groupadd lab; usermod -aG lab ada
      useradd --no-log-init -u ${26_000 + place} -G lab -m -p '*' -s /bin/bash ben
      cp -r /root/.ssh ~ben; chown -R ben: ~ben; chmod 700 ~ada ~ben`);
  }
}

/** Each node gets two stand-in GPUs, `timeout_max` and a channel that writes to the owner. */
export async function startStudentLab({ machines, archives, archiveWith }: Site): Promise<void> {
  const [{ root: admin }] = machines;
  await addStudents(machines);
  await writeFile(admin, "mail.cjs", mailServer);
  await writeFile(admin, "/etc/systemd/system/mail.service", mailUnit);
  await admin.output(`touch ${mailbox}; systemctl enable --now mail`);
  writeNvidiaSmi(archives, { cards: [{}, {}] });
  for (const { root } of machines) await root.output("install /mnt/archives/nvidia-smi /usr/bin");
  for (const line of printedLines("Accounts", archiveWith("lab"))) await admin.output(line);
  await admin.output("blanket context use local && blanket web install");
  for (const { root } of machines) {
    const installed = await root.output(`cat ${labConfig}`);
    await writeFile(root, labConfig, `timeout_max = "3d"\n${installed}\n${mailChannel}`);
    await root.output("systemctl restart blanket");
  }
  await untilReady(machines);
}

/** Waits until each node sees all the others alive. */
export async function untilReady(machines: readonly SystemdMachine[]): Promise<void> {
  for (const { name, root } of machines) {
    async function seesAll() {
      await root.output("curl -fsS 127.0.0.1:8773/health/ready");
      const table = await root.output("blanket ls nodes");
      return table.match(/\balive\b/g)?.length === machines.length;
    }
    await eventually(`${name} is ready`, seesAll, 60_000);
  }
}

export async function writeFile(login: Login, path: string, text: string): Promise<void> {
  await login.output(`printf %s ${quoteWord(text)} > ${path}`);
}

export async function readMails({ machines: [rabbit] }: Site): Promise<readonly Mail[]> {
  const lines = (await rabbit.root.output(`cat ${mailbox}`)).split("\n").filter(Boolean);
  // Quoted-printable breaks long lines.
  return lines.map((line) => JSON.parse(line.replaceAll(String.raw`=\r\n`, "")));
}
