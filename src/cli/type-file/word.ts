// Tells a file from a stored type's name. Every `submit` loads this, so it imports no parser.

import type { Client } from "../../client/client.ts";
import { hasCode } from "../../client/failures.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import { isSubmittedType } from "../../core/spec/submitted-file.ts";
import { isTypeName } from "../../core/spec/type-name.ts";
import { isLocalFile } from "../present/missing-files.ts";
import { hasTypeExtension, scriptAdvice } from "./names.ts";
import type { Replacement, Target } from "./replace.ts";
import type { TypeFile } from "./send.ts";

/** A stored type may be called `flow.toml`, and then keeps that name. */
export async function namesFile(client: Client, word: string): Promise<boolean> {
  if (/[/\\]|^\.\.?$/.test(word)) return true;
  return hasTypeExtension(word) && isLocalFile(word) && !(await isStoredType(client, word));
}

export async function isStoredType(client: Client, word: string): Promise<boolean> {
  if (!isTypeName(word)) return false;
  const type = await client.taskType(word).catch(undefinedIf("TYPE_NOT_FOUND", "SCOPE_EXCEEDED"));
  return type !== undefined;
}

/** Checks and uploads the file that `word` names. Undefined if it names a stored type. */
export async function sendIfFile(
  client: Client,
  word: string | undefined,
): Promise<TypeFile | undefined> {
  if (word === undefined || !(await namesFile(client, word))) return undefined;
  return (await import("./send.ts")).sendTypeFile(client, word);
}

/** For `catch`: adds what the local files say about an unknown type. */
export function explainType(word: string | undefined, file: TypeFile | undefined) {
  return (error: unknown): never => {
    if (file !== undefined) throw file.explain(error);
    if (word === undefined || !hasCode(error, "TYPE_UNKNOWN")) throw error;
    const advice = (error.details["type"] ?? word) === word && adviceOn(word);
    if (!advice) throw error;
    const message = `there is no task type ${word}. ${advice}`;
    throw new BlanketError(error.code, message, error.details, error);
  };
}

function adviceOn(word: string): string | undefined {
  if (isLocalFile(`${word}.toml`)) return `To run the file here, write ./${word}.toml.`;
  if (isLocalFile(word)) return scriptAdvice(word);
  return hasTypeExtension(word) ? "This directory has no such file either." : undefined;
}

/** For an edit: takes the new version of a submitted file out of `words`, the values of `-f`. */
export async function replacementIn(
  client: Client,
  task: Target,
  words: readonly string[] = [],
): Promise<Replacement> {
  if (words.length === 0 || !isSubmittedType(task.type)) return { file: undefined, words };
  return (await import("./replace.ts")).sendReplacement(client, task, words);
}
