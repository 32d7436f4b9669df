import { isTaskId, type TaskId } from "../ids.ts";

/** A parsed bearer token: its id and its secret. */
export type Credential =
  | { readonly kind: "access"; readonly id: string; readonly secret: string }
  /**
   * Issued to one running attempt. With `task` it can report on itself, and with `submitter` it has
   * the rights of its submitter.
   */
  | {
      readonly kind: "task" | "submitter";
      readonly id: TaskId;
      readonly attempt: number;
      readonly secret: string;
    };

/** Encodes a credential. The prefix lets people and secret scanners recognize it. */
export function credentialText(credential: Credential): string {
  const { kind, id, secret } = credential;
  const subject = kind === "access" ? id : `${id}_${credential.attempt}`;
  return `blanket_${kind}_${subject}_${secret}`;
}

/** Returns undefined if `text` is not a credential. */
export function readCredential(text: string): Credential | undefined {
  const access = /^blanket_access_([0-9a-f]{16})_([0-9a-f]{64})$/.exec(text);
  if (access !== null) return { kind: "access", id: access[1] ?? "", secret: access[2] ?? "" };
  const [, prefix, id = "", attempt, secret = ""] =
    /^blanket_(task|submitter)_([0-9a-f-]{36})_(\d{1,9})_([0-9a-f]{64})$/.exec(text) ?? [];
  const kind = prefix === "task" ? "task" : "submitter";
  return isTaskId(id) ? { kind, id, attempt: Number(attempt), secret } : undefined;
}

/** Compares two secrets in constant time. */
export function isSameSecret(a: string, b: string): boolean {
  let difference = a.length ^ b.length;
  for (let index = 0; index < a.length; index += 1) {
    difference |= a.charCodeAt(index) ^ b.charCodeAt(index);
  }
  return difference === 0;
}
