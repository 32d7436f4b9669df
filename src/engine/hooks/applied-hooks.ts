import { secretFault } from "../../core/hook/verify.ts";
import type { StoredType } from "../../core/named/values.ts";
import type { Hook } from "../../core/task-type/hook-table.ts";
import type { Types } from "../../ports/types.ts";
import type { Secrets } from "../access/secrets.ts";
import type { NamedIndex } from "../replica/named-index.ts";

export interface AppliedHook extends Hook {
  readonly type: string;
}

/** The hooks of the cluster types, also of those that a node's own file overrides. */
export interface AppliedHooks {
  all(): readonly AppliedHook[];
  /** Why the hook cannot take deliveries. */
  problemOf(hook: AppliedHook): string | undefined;
}

interface AppliedHooksDeps {
  readonly types: Types;
  readonly named: NamedIndex;
  readonly secrets: Secrets;
}

export function createAppliedHooks({ types, named, secrets }: AppliedHooksDeps): AppliedHooks {
  const parsed = new WeakMap<StoredType, readonly AppliedHook[]>();

  function parse(type: string, { toml }: StoredType): readonly AppliedHook[] {
    return Array.from(types.parse(type, toml).type?.hooks ?? [], (hook) => ({ ...hook, type }));
  }

  function all(): readonly AppliedHook[] {
    return named.all("type").flatMap(({ name, value }) => {
      const hooks = parsed.get(value) ?? parse(name, value);
      parsed.set(value, hooks);
      return hooks;
    });
  }

  return {
    all,
    problemOf({ name, type, verify, secret }) {
      // Two types are two records, so simultaneous applies can both pass the check.
      const twin = all().find((other) => other.name === name && other.type !== type);
      if (twin) return `the type ${twin.type} has a hook of the same name; rename one of them`;
      const fault = secretFault(verify, secrets.valueOf(secret) ?? "");
      return fault && `the secret ${secret} ${fault}; run \`blanket secret set ${secret}\``;
    },
  };
}
