import { pageText } from "../printed-commands.ts";
import { writeFile } from "./student-lab.ts";
import type { SystemdMachine } from "./systemd-machines.ts";

/** Installs the manual's polkit rule, which lets ada keep the machine awake. */
export async function allowInhibitor({ root }: SystemdMachine): Promise<void> {
  const [, rule] = /^```js\n([^]*?)^```$/m.exec(pageText("docs/wake.md"));
  await writeFile(root, "/etc/polkit-1/rules.d/50-blanket.rules", rule);
}

/**
 * Waits until logind has answered the request that a node makes half a second after its start. The
 * clock of a frozen machine goes on, so an open request would time out, and `doctor` would warn.
 */
export async function untilInhibitorAnswers({ ada }: SystemdMachine): Promise<void> {
  await ada.output("sleep 1; systemd-inhibit --what=sleep true");
}
