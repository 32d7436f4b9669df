import { execFileSync, spawn } from "node:child_process";
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";

import { launcher, observe } from "../cli.ts";
import { eventually } from "../eventually.ts";
import { testTool } from "../test-tools.ts";
import { watchHangs } from "./describe-hang.ts";
import { type Host, startHostNetwork } from "./network.ts";

/** Gives a host its own processes, accounts and files, with no Node.js, and starts sshd there. */
const bareMachine = `
tools=$1; mkdir -m 755 home opt lib upper work
mount -t overlay -o lowerdir=/etc,upperdir=upper,workdir=work none /etc
mount --bind home /home; mount --bind opt /opt; mount --bind lib /var/lib
for each in /run /usr/local/bin /var/log /root; do mount -t tmpfs -o mode=755 none $each; done
[ ! -e /usr/bin/node ] || mount --bind /dev/null /usr/bin/node
mkdir /run/sshd; id sshd || useradd --system sshd
useradd --create-home --password '*' --shell /bin/bash ada; usermod --password '*' root
cp ../key.pub /etc/keys
LD_LIBRARY_PATH=$(echo "$tools"/usr/lib/*-gnu) "$tools/usr/sbin/sshd" -D -e -f /dev/null -h "$PWD/../key" \\
  -o AuthorizedKeysFile=/etc/keys -o StrictModes=no &
wait`;

/** Makes the hosts bare machines. Returns the ssh command that reaches them by their names. */
export async function startSshd(directory: string, hosts: readonly Host[]): Promise<string[]> {
  const tools = await testTool("sshd");
  const key = join(directory, "key");
  execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", key]);
  for (const { name, enter } of hosts) {
    const cwd = join(directory, name);
    mkdirSync(cwd);
    const own = ["unshare", "--mount", "--pid", "--fork", "--mount-proc"];
    spawn("nsenter", [...enter, ...own, "sh", "-ec", bareMachine, "sh", tools], {
      cwd,
      stdio: "ignore",
    });
  }
  const aliases = hosts.map(({ name, address }) => `Host ${name}\nHostName ${address}\n`);
  const options = `User ada\nIdentityFile ${key}\nStrictHostKeyChecking no\nUserKnownHostsFile /dev/null\nLogLevel error`;
  writeFileSync(join(directory, "ssh"), `${aliases.join("")}Host *\n${options}\n`);
  return ["ssh", "-F", join(directory, "ssh")];
}

/**
 * The machine `rabbit` runs this checkout's node. It can log in to the others as `ada` and `root`.
 */
export async function startSshHosts(directory: string, names: readonly string[]) {
  const network = await startHostNetwork(["rabbit", ...names]);
  const [rabbit, ...others] = network.hosts;
  const ssh = await startSshd(directory, others);
  const env = { ...process.env, BLANKET_DATA: join(directory, "data"), BLANKET_LISTEN: "" };
  const logPath = join(directory, "node.log");
  const log = openSync(logPath, "a");
  spawn("nsenter", [...rabbit.enter, launcher, "node"], {
    env,
    cwd: directory,
    stdio: ["ignore", log, log],
  });
  closeSync(log);
  const nodes = [
    { host: rabbit, logs: [logPath, `${env.BLANKET_DATA}/keeper*/log`] },
    ...others.map((host) => {
      const data = join(directory, host.name, "{home/ada/.local/share/blanket,lib/blanket/data}");
      return { host, logs: [`${data}/node.log`, `${data}/keeper*/log`] };
    }),
  ];

  const hangs = watchHangs(nodes, env);
  const onRabbit = (...words: readonly string[]) =>
    hangs.ended(words, observe(spawn("nsenter", [...rabbit.enter, ...words], { env })));
  const blanket = (...words: readonly string[]) => onRabbit(launcher, ...words);
  /** Returns the output of a command that must succeed. */
  async function on(host: string, command: string): Promise<string> {
    const { code, out, err } = await onRabbit(...ssh, host, command);
    if (code !== 0) throw new Error(`${command} failed on ${host}: ${err}`);
    return out.trim();
  }
  await eventually("rabbit serves", async () => (await blanket("token")).code === 0);
  for (const name of names) await eventually(`${name} has sshd`, () => on(name, "echo up"));
  return {
    network,
    on,
    blanket,
    throwIfHung: hangs.throwIfHung,
    /** For `add`, `upgrade` and `uninstall`. */
    overSsh: (...words: readonly string[]) => blanket(...words, "--ssh", ssh.join(" ")),
  };
}

/** Replaces fields of release.json. A field that is undefined is left out. */
export type ReleaseFields = Readonly<Record<string, unknown>>;

/**
 * The archive of another build, whose node runs `code` as it loads. Its tree stays beside it. Only
 * the first archive in a directory builds the checkout's tree; the others link to its files.
 */
export function archiveWith(
  directory: string,
  build: string,
  code: string,
  fields: ReleaseFields = {},
): string {
  const original = join(directory, ".tree");
  if (!existsSync(original))
    execFileSync(process.execPath, ["scripts/release/main.ts", "--tree", original]);
  const tree = join(directory, build);
  execFileSync("cp", ["--archive", "--link", "--no-target-directory", original, tree]);
  function change(file: string, changed: (text: string) => string): void {
    // Writing through the link would change the original too.
    rmSync(join(tree, file));
    writeFileSync(join(tree, file), changed(readFileSync(join(original, file), "utf8")));
  }
  change("release.json", (text) => JSON.stringify({ ...JSON.parse(text), build, ...fields }));
  change("dist/node/start.js", (text) => text + code);
  const path = `${tree}.tar.gz`;
  // Without compression, which is slow.
  const tar = execFileSync("tar", ["-cf", "-", "-C", directory, build], { maxBuffer: Infinity });
  writeFileSync(path, gzipSync(tar, { level: 0 }));
  return path;
}
