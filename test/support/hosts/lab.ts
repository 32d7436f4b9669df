import { pageText } from "../printed-commands.ts";
import type { SystemdMachine } from "./systemd-machines.ts";

/** Puts bea and cal into the group `lab`. Each has the other's uid on the next machine. */
export async function createLab(machines: readonly SystemdMachine[]): Promise<void> {
  for (const [place, { root }] of machines.entries()) {
    const users = ["bea", "cal"].map(
      (name, index) => `
      useradd --no-log-init -u ${26_000 + ((place + index) % 2)} -G lab -m -p '*' -s /bin/bash ${name}
      cp -r /root/.ssh ~${name}; chown -R ${name}: ~${name}; chmod 700 ~${name}`,
    );
    await root.output(`set -e; groupadd -g ${27_000 + place} lab ${users.join("")}`);
  }
}

/** The lines of the first `console` block below a heading of docs/sharing.md. */
export function printedLines(heading: string, archive: string): readonly string[] {
  const [, section = ""] = pageText("docs/sharing.md").split(`# ${heading}\n`);
  const [, block = ""] = /```console\n([^]*?)\n```/.exec(section) ?? [];
  return block.replace("blanket add", `blanket add --archive ${archive}`).split("\n");
}
