import type { TaskId } from "../../core/ids.ts";
import { formsToMask, maskText } from "../../core/log/masker.ts";
import type { Secret } from "../../core/named/values.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { typeVersionOf, authorOf } from "../../core/spec/submitted-file.ts";
import type { Environment } from "../../core/task-type/environment.ts";
import type { TypeEntry } from "../../core/task-type/type-entry.ts";
import type { Cipher } from "../../ports/cipher.ts";
import type { Types } from "../../ports/types.ts";
import type { NamedIndex } from "../replica/named-index.ts";

interface SecretsDeps {
  readonly cipher: Cipher;
  readonly types: Types;
  readonly named: NamedIndex;
}

/** Decrypts the cluster's secrets for the tasks that run on this node. */
export interface Secrets {
  /** Undefined if the secret is not set, or if this node lacks its key. */
  valueOf(name: string): string | undefined;
  /** The values of those of the named secrets that are available. */
  environmentOf(names: readonly string[]): Environment;
  /** Keeps the values of a sealed upload for `mask`, while one of its tasks is in use. */
  remember(
    task: TaskId,
    sha256: string,
    values: readonly string[],
    isInUse: (task: TaskId) => boolean,
  ): void;
  /** Replaces the values of a task's secrets and those of its type in text that it reported. */
  mask(task: Pick<TaskSpec, "type" | "files" | "typeVersion">, text: string): string;
}

export function createSecrets({ cipher, types, named }: SecretsDeps): Secrets {
  const decrypted = new WeakMap<Secret, string>();
  /** By the hash of a sealed upload, which the members of a group share. */
  const opened = new Map<string, { readonly values: readonly string[]; tasks: TaskId[] }>();

  function valueOf(name: string): string | undefined {
    const secret = named.get("secret", name);
    if (secret === undefined) return undefined;
    const value = decrypted.get(secret) ?? cipher.decrypt(name, secret.value);
    if (value !== undefined) decrypted.set(secret, value);
    return value;
  }

  function namesFor(task: Parameters<Secrets["mask"]>[0]): readonly string[] {
    const entry = types.lookup(task.type, typeVersionOf(task)) ?? types.lookup(task.type);
    if (entry !== undefined) return entry.type?.secrets ?? [];
    // Just after a restart, an admin's submitted file has not been read yet.
    return authorOf(task).isAdmin ? named.all("secret").map(({ name }) => name) : [];
  }

  return {
    valueOf,
    remember(task, sha256, values, isInUse) {
      for (const [hash, entry] of opened) {
        entry.tasks = entry.tasks.filter(isInUse);
        if (entry.tasks.length === 0) opened.delete(hash);
      }
      const others = opened.get(sha256)?.tasks.filter((id) => id !== task) ?? [];
      opened.set(sha256, { values, tasks: [...others, task] });
    },
    mask(task, text) {
      const ofType = namesFor(task).map((name) => valueOf(name) ?? "");
      const own = task.files.flatMap(({ sha256 }) => opened.get(sha256)?.values ?? []);
      return maskText(text, [...ofType, ...own].flatMap(formsToMask));
    },
    environmentOf: (names) =>
      Object.fromEntries(
        names.flatMap((name) => {
          const value = valueOf(name);
          return value === undefined ? [] : [[name, value]];
        }),
      ),
  };
}

/** Marks the types whose secrets are not all available, so that their tasks wait. */
export function withMissingSecrets(types: Types, secrets: Secrets): Types {
  function mark(entry: TypeEntry): TypeEntry {
    const missing = entry.type?.secrets.filter((name) => secrets.valueOf(name) === undefined) ?? [];
    return missing.length === 0 ? entry : { ...entry, missingSecrets: missing };
  }

  return {
    ...types,
    lookup(name, version) {
      const entry = types.lookup(name, version);
      return entry && mark(entry);
    },
    all: () => types.all().map(mark),
  };
}
