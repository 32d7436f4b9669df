import { didYouMean } from "../../core/did-you-mean.ts";
import { BlanketError } from "../../core/errors.ts";
import { assertSecret, type SecretView } from "../../core/named/secret.ts";
import type { Secret } from "../../core/named/values.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import type { TypeEntry } from "../../core/task-type/type-entry.ts";
import type { SecretControl } from "../../ports/control/secrets.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { NamedRecords } from "../named/named-records.ts";
import type { NamedIndex } from "../replica/named-index.ts";

interface SecretApiDeps {
  readonly ports: EnginePorts;
  readonly named: NamedIndex;
  readonly namedRecords: NamedRecords;
}

export function createSecretApi({ ports, named, namedRecords }: SecretApiDeps): SecretControl {
  const { types, cipher, clock } = ports;
  return {
    secrets() {
      const all = types.all();
      return named.all("secret").map(({ name, value }) => viewOf(name, value, all));
    },
    async setSecret(name, text, updatedBy) {
      assertSecret(name, text);
      const secret = { value: cipher.encrypt(name, text), updatedAt: clock.now(), updatedBy };
      const { before } = await namedRecords.update("secret", name, () => secret);
      return { secret: viewOf(name, secret, types.all()), created: before === undefined };
    },
    async removeSecret(name) {
      const { before } = await namedRecords.update("secret", name, () => undefined);
      if (before !== undefined) return viewOf(name, before, types.all());
      const names = named.all("secret").map((secret) => secret.name);
      throw unknownSecret(name, didYouMean(name, names));
    },
  };
}

function viewOf(name: string, secret: Secret, types: readonly TypeEntry[]): SecretView {
  const users = types.filter(
    ({ type }) => type?.secrets.includes(name) || type?.hooks?.some((hook) => hook.secret === name),
  );
  const usedBy = users.map((entry) => entry.name);
  return { name, updatedAt: rfc3339(secret.updatedAt), updatedBy: secret.updatedBy, usedBy };
}

function unknownSecret(name: string, meant: string | undefined): BlanketError {
  const advice = meant === undefined ? "run `blanket secret ls`." : `did you mean ${meant}?`;
  const message = `there is no secret ${JSON.stringify(name.slice(0, 80))}; ${advice}`;
  return new BlanketError("SECRET_UNKNOWN", message, { name });
}
