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

/** The section of docs/sharing.md, or else of its reference, that has this heading. */
export function sectionOf(heading: string): string {
  const text = pageText("docs/sharing.md") + pageText("docs/sharing-reference.md");
  const [, rest = ""] = text.split(`# ${heading}\n`);
  const [section = ""] = rest.split("\n#");
  return section;
}

/** The lines of a section's first `console` block. */
export function printedLines(heading: string, archive: string): readonly string[] {
  const [, block = ""] = /```console\n([^]*?)\n```/.exec(sectionOf(heading)) ?? [];
  return block.replace("blanket add", `blanket add --archive ${archive}`).split("\n");
}
