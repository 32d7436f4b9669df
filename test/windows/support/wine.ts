/** A Windows PC: Wine 10 in a chroot, in the network of a host, with Node.js, npm and Python. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import type { Ended } from "../../support/cli.ts";
import type { Host } from "../../support/hosts/network.ts";
import { testTool } from "../../support/test-tools.ts";

export interface Windows {
  /** Where Linux sees a path below `C:\`. */
  place(path: string): string;
  write(path: string, content: string | Uint8Array): void;
  /** Runs these lines in cmd.exe, in a directory below `C:\`. */
  run(directory: string, lines: string): Promise<Ended>;
  /** The Linux command that does the same, for a terminal. */
  command(directory: string, lines: string): readonly string[];
}

export const programs = String.raw`Z:\w\programs`;
export const home = "users/root";

const enter = `tools=$0 work=$1; shift; root=$tools/root
mount -t proc proc "$root/proc"; mount --rbind /dev "$root/dev"; mount --bind "$work/tmp" "$root/tmp"
mount --bind "$work" "$root/w"; mount --bind "$tools/programs" "$root/w/programs"
exec chroot "$root" env -i PATH=/usr/bin:/bin LANG=C.UTF-8 HOME=/w WINEPREFIX=/w/prefix \\
  XDG_RUNTIME_DIR=/tmp TERM=xterm WINEDEBUG=-all 'WINEDLLOVERRIDES=mscoree=;mshtml=' "$@"`;

/** Its disk is in `work`. Its processes end with the host. */
export async function startWindows(work: string, host: Host): Promise<Windows> {
  const tools = await testTool("wine");
  for (const name of ["programs", "tmp"]) mkdirSync(join(work, name));
  const inRoot = ["nsenter", ...host.enter, "unshare", "--mount", "sh", "-ec", enter, tools, work];
  const place = (path: string) => join(work, "prefix/drive_c", path);
  let count = 0;

  /** The output goes to files, because Node.js for Windows crashes on a Unix pipe. */
  async function execute([program = "", ...words]: readonly string[]): Promise<Ended> {
    const paths = ["out", "err"].map((name) => join(work, `${(count += 1)}.${name}`));
    const files = paths.map((path) => openSync(path, "w"));
    const [code] = await once(spawn(program, words, { stdio: ["ignore", ...files] }), "exit");
    files.forEach(closeSync);
    const [out = "", err = ""] = paths.map((path) => readFileSync(path, "utf8"));
    return { code, out, err };
  }

  function write(path: string, content: string | Uint8Array): void {
    mkdirSync(dirname(place(path)), { recursive: true });
    writeFileSync(place(path), content);
  }

  function command(directory: string, lines: string): readonly string[] {
    const script = `${(count += 1)}.bat`;
    const path = String.raw`C:\npm;${programs}\node\bin;${programs}\python`;
    mkdirSync(place(directory), { recursive: true });
    const text = `@echo off\nset PATH=${path};%PATH%\ncd /d "C:\\${directory}"\n${lines}\n`;
    write(script, text.replaceAll("\n", "\r\n"));
    return [...inRoot, "wine", "cmd", "/c", `C:\\${script}`];
  }

  mkdirSync(join(work, "prefix"));
  await execute([...inRoot, "wineserver", "--persistent"]);
  const boot = await execute([...inRoot, "wineboot", "--init"]);
  if (boot.code !== 0) throw new Error(`Wine did not start: ${boot.err}`);
  return { place, write, command, run: (directory, lines) => execute(command(directory, lines)) };
}
