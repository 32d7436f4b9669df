import { pageText } from "../printed-commands.ts";
import { writeFile } from "./student-lab.ts";
import type { SystemdMachine } from "./systemd-machines.ts";

/** Installs the manual's polkit rule, which lets ada keep the machine awake. */
export async function allowInhibitor({ root }: SystemdMachine): Promise<void> {
  const [, rule] = /^```js\n([^]*?)^```$/m.exec(pageText("docs/wake.md"));
  await writeFile(root, "/etc/polkit-1/rules.d/50-blanket.rules", rule);
}
