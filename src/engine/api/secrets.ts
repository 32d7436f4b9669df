import { compareData } from "../../core/compare.ts";
import { didYouMean } from "../../core/did-you-mean.ts";
import { BlanketError } from "../../core/errors.ts";
import { assertSecret, type FileUse, type SecretView } from "../../core/named/secret.ts";
import type { Secret } from "../../core/named/values.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import { isSubmittedType, type TaskFiles } from "../../core/spec/submitted-file.ts";
import type { TypeEntry } from "../../core/task-type/type-entry.ts";
import type { SecretControl } from "../../ports/control/secrets.ts";
import {
  entryOfTask,
  futureTaskOf,
  readFilesToShow,
  type SubmittedFileDeps,
} from "../files/submitted-files.ts";
import type { NamedRecords } from "../named/named-records.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { Replica } from "../replica/replica.ts";

interface SecretApiDeps extends SubmittedFileDeps {
  readonly replica: Replica;
  readonly named: NamedIndex;
  readonly namedRecords: NamedRecords;
}

/** A schedule or an unfinished task that runs a submitted file. */
interface FileWork {
  readonly task: TaskFiles;
  readonly schedule: string | undefined;
}

export function createSecretApi(deps: SecretApiDeps): SecretControl {
  const { ports, named, namedRecords } = deps;
  const { cipher, clock } = ports;
  return {
    async secrets() {
      const viewOf = await viewer(deps);
      return named.all("secret").map(({ name, value }) => viewOf(name, value));
    },
    async setSecret(name, text, updatedBy) {
      assertSecret(name, text);
      const secret = { value: cipher.encrypt(name, text), updatedAt: clock.now(), updatedBy };
      const { before } = await namedRecords.update("secret", name, () => secret);
      return { secret: (await viewer(deps))(name, secret), created: before === undefined };
    },
    async removeSecret(name) {
      const { before } = await namedRecords.update("secret", name, () => undefined);
      if (before !== undefined) return (await viewer(deps))(name, before);
      const names = named.all("secret").map((secret) => secret.name);
      throw unknownSecret(name, didYouMean(name, names));
    },
  };
}

/** Finds the users of all secrets once, and returns the function that shows a secret. */
async function viewer(deps: SecretApiDeps): Promise<(name: string, secret: Secret) => SecretView> {
  const { ports, replica } = deps;
  const work = Array.from(replica.liveTasks()).flatMap(({ working }): FileWork[] => {
    const task = futureTaskOf(working);
    const { member, named } = working.decided.spec;
    const isCounted = task && isSubmittedType(task.type) && member === undefined;
    return isCounted ? [{ task, schedule: named?.name }] : [];
  });
  const tasks = work.map(({ task }) => task);
  await readFilesToShow(deps, tasks, "local");
  const types = ports.types.all();
  return (name, { updatedAt, updatedBy }) => {
    const files = fileUses(work.filter(({ task }) => lists(entryOfTask(ports, task), name)));
    const users = [...types.filter((entry) => lists(entry, name)), ...files];
    const view = { name, updatedAt: rfc3339(updatedAt), updatedBy };
    return { ...view, usedBy: users.map((user) => user.name), ...(files.length > 0 && { files }) };
  };
}

function lists(entry: TypeEntry | undefined, name: string): boolean {
  const { secrets = [], hooks = [] } = entry?.type ?? {};
  return secrets.includes(name) || hooks.some((hook) => hook.secret === name);
}

function fileUses(work: readonly FileWork[]): readonly FileUse[] {
  const uses = [...Map.groupBy(work, ({ task }) => task.type)].map(([name, all]) => {
    const schedules = all.flatMap(({ schedule }) => schedule ?? []).toSorted();
    return { name, tasks: all.length - schedules.length, schedules };
  });
  return uses.toSorted((a, b) => compareData(a.name, b.name));
}

function unknownSecret(name: string, meant: string | undefined): BlanketError {
  const advice = meant === undefined ? "run `blanket secret ls`." : `did you mean ${meant}?`;
  const message = `there is no secret ${JSON.stringify(name.slice(0, 80))}; ${advice}`;
  return new BlanketError("SECRET_UNKNOWN", message, { name });
}
