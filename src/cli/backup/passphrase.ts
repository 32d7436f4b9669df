import { BlanketError } from "../../core/errors.ts";
import { promptHidden } from "../terminal/read-secret.ts";

/** From the environment, or else from a terminal. A new one is typed twice. Empty means none. */
export async function readPassphrase(isNew: boolean): Promise<string | undefined> {
  const given = process.env["BLANKET_BACKUP_PASSPHRASE"];
  if (given !== undefined || !process.stdin.isTTY) return given || undefined;
  const typed = await promptHidden("Passphrase for the secrets: ");
  if (!isNew || typed === "" || typed === (await promptHidden("Repeat it: ")))
    return typed || undefined;
  throw new BlanketError("COMMAND_INVALID", "the two passphrases differ; try again.");
}
