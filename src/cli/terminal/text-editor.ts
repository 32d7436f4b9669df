import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { BlanketError } from "../../core/errors.ts";
import { say } from "./terminal.ts";

const isWindows = process.platform === "win32";
const defaultEditor = isWindows ? "notepad" : "vi";

/**
 * Opens `text` in the user's editor and passes the result to `use`. If `use` fails, keeps the
 * edited file and prints its path.
 * @throws COMMAND_INVALID if the editor fails
 */
export async function editText<T>(
  text: string,
  environment: Readonly<Record<string, string | undefined>>,
  use: (edited: string) => Promise<T>,
): Promise<T> {
  // mkdtemp creates a private directory, which matters because the text may contain secrets.
  const directory = mkdtempSync(join(tmpdir(), "blanket-edit-"));
  const file = join(directory, "task.json");
  writeFileSync(file, text);
  await openEditor(environment["VISUAL"] || environment["EDITOR"] || defaultEditor, file);
  // Some editors of Windows add a BOM.
  const edited = readFileSync(file, "utf8").replace(/^\uFEFF/, "");
  try {
    const result = await use(edited);
    rmSync(directory, { recursive: true });
    return result;
  } catch (error) {
    if (edited === text) rmSync(directory, { recursive: true });
    else say(`blanket: your edits are saved in ${file}`);
    throw error;
  }
}

/** Ctrl-C and Ctrl-\. */
const keySignals = ["SIGINT", "SIGQUIT"] as const;

function leaveToEditor(): void {
  // Having a listener keeps the signal from killing this process.
}

/** Uses a shell, because the editor setting may include flags: `code --wait`. */
async function openEditor(editor: string, file: string): Promise<void> {
  // The terminal also sends the editor's Ctrl-C to this process and the shell. Both ignore it.
  const line = `trap : INT QUIT; ${editor} "$1"`;
  const child = isWindows
    ? spawn(`${editor} "${file}"`, { shell: true, stdio: "inherit" })
    : spawn("sh", ["-c", line, "sh", file], { stdio: "inherit" });
  for (const signal of keySignals) process.on(signal, leaveToEditor);
  const [code] = (await once(child, "exit")) as [number | null];
  for (const signal of keySignals) process.off(signal, leaveToEditor);
  if (code === 0) return;
  throw new BlanketError(
    "COMMAND_INVALID",
    `the editor \`${editor}\` failed, so nothing was changed; set VISUAL or EDITOR to another editor.`,
  );
}
