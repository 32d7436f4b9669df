import { execFile, execFileSync, spawnSync } from "node:child_process";
import { cpSync, existsSync, globSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";

import { libraryPlace } from "../library-place.ts";

const systemd = "/lib/systemd/systemd";
const qemu = "qemu-system-x86_64";

/** Needs the Debian packages qemu-system-x86, cpio and systemd. */
export function canBoot(): boolean {
  const has = (program: string) => spawnSync(program, ["--version"]).status === 0;
  return process.arch === "x64" && existsSync(systemd) && [qemu, "cpio", "apt-get"].every(has);
}

export interface Machine {
  /** Programs of this machine to put into /usr/bin, with their libraries. */
  readonly programs: readonly string[];
  /** Files and directories to copy, by their path in the guest. */
  readonly copies: Readonly<Record<string, string>>;
  /** Files to write, by their path in the guest. systemd starts the unit `test.service`. */
  readonly files: Readonly<Record<string, string>>;
}

/**
 * Boots Debian's kernel with systemd and cgroup v2, without a network. Returns the console output.
 */
export async function boot(directory: string, machine: Machine, withinMs: number): Promise<string> {
  const root = join(directory, "root");
  fillRoot(root, machine);
  shell("find . | cpio -o -H newc -R 0:0 --quiet >../initrd", root);
  const commandLine = `console=ttyS0 loglevel=0 panic=-1 rdinit=${systemd} systemd.unit=test.service`;
  const { stdout } = await promisify(execFile)(
    qemu,
    [
      ..."-accel tcg -cpu max -m 3072 -nic none -display none -monitor none".split(" "),
      ..."-serial stdio -no-reboot -initrd initrd".split(" "),
      "-kernel",
      fetchKernel(directory),
      "-append",
      commandLine,
    ],
    { cwd: directory, timeout: withinMs },
  );
  return stdout;
}

function shell(script: string, cwd: string, ...words: readonly string[]): string {
  return execFileSync("sh", ["-ec", script, "sh", ...words], { cwd, stdio: "pipe" }).toString();
}

/** Unpacks the kernel without installing it. */
function fetchKernel(directory: string): string {
  const name = "$(apt-cache depends linux-image-amd64 | awk '/Depends/ { print $2; exit }')";
  shell(`apt-get download ${name}`, directory);
  shell("dpkg --fsys-tarfile linux-image-*.deb | tar -x --wildcards './boot/vmlinuz*'", directory);
  return globSync("boot/vmlinuz*", { cwd: directory })[0] ?? "";
}

function fillRoot(root: string, { programs, copies, files }: Machine): void {
  const copy = (from: string, to = from): void =>
    cpSync(from, join(root, to), { recursive: true, dereference: true });
  for (const name of ["usr/bin", "usr/lib", "proc", "sys", "dev", "run", "tmp", "var/lib"]) {
    mkdirSync(join(root, name), { recursive: true });
  }
  for (const name of ["bin", "lib"]) symlinkSync(`usr/${name}`, join(root, name));
  copy(process.execPath, "/usr/bin/node");
  const paths = programs.map((name) => shell('which "$1"', root, name).trim());
  const binaries = [...paths, ...[systemd, `${systemd}-executor`].filter(existsSync)];
  const needed = shell('ldd "$@"', root, process.execPath, ...binaries).match(/\/\S+(?= \(0x)/g);
  for (const path of binaries) copy(path);
  for (const path of new Set(needed)) copy(path, libraryPlace(path));
  for (const [to, from] of Object.entries(copies)) copy(from, to);
  const target = "[Unit]\nDefaultDependencies=no\n";
  const system = {
    "/etc/os-release": "ID=test\n",
    "/etc/machine-id": `${"1".repeat(32)}\n`,
    "/etc/systemd/system/sysinit.target": target,
    "/etc/systemd/system/basic.target": target,
  };
  for (const [path, text] of Object.entries({ ...system, ...files })) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
}
