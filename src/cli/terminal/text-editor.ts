import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { BlanketError } from "../../core/errors.ts";
import { say } from "./terminal.ts";

/**
 * Lets somebody at a terminal edit `text`, and hands it to `use`. Where that fails the text is
 * kept, and it is said where.
 * @throws COMMAND_INVALID where the editor fails
 */
export async function editText<T>(
  text: string,
  environment: Readonly<Record<string, string | undefined>>,
  use: (edited: string) => Promise<T>,
): Promise<T> {
  // For its owner alone: it may hold what others must not read.
  const directory = mkdtempSync(join(tmpdir(), "blanket-edit-"));
  const file = join(directory, "task.json");
  writeFileSync(file, text);
  await openEditor(environment["VISUAL"] || environment["EDITOR"] || "vi", file);
  const edited = readFileSync(file, "utf8");
  try {
    const result = await use(edited);
    rmSync(directory, { recursive: true });
    return result;
  } catch (error) {
    if (edited === text) rmSync(directory, { recursive: true });
    else say(`blanket: your text is kept in ${file}`);
    throw error;
  }
}

/** Of Ctrl-C and Ctrl-\. */
const keySignals = ["SIGINT", "SIGQUIT"] as const;

function leaveToEditor(): void {
  // A signal that is listened for does not end this process.
}

/** By a shell, since an editor may be named with its flags: `code --wait`. */
async function openEditor(editor: string, file: string): Promise<void> {
  // Keys that mean the editor are told to all that the terminal runs, this process and the shell.
  const line = `trap : INT QUIT; ${editor} "$1"`;
  const child = spawn("sh", ["-c", line, "sh", file], { stdio: "inherit" });
  for (const signal of keySignals) process.on(signal, leaveToEditor);
  const [code] = (await once(child, "exit")) as [number | null];
  for (const signal of keySignals) process.off(signal, leaveToEditor);
  if (code === 0) return;
  throw new BlanketError(
    "COMMAND_INVALID",
    `the editor \`${editor}\` failed, and nothing was changed; name another one in EDITOR.`,
  );
}
