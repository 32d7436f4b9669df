import { isIsolating, isolatedSchema } from "../../core/membership/isolation.ts";
import { isShortened } from "../../core/record/chain.ts";
import { shortChainsSchema } from "../../core/store/tables.ts";
import type { Store, StoreOperation } from "../../ports/store.ts";
import type { Session } from "./session.ts";

/** Stores the lowest schema that keeps out the releases which would misread the store. */
export function schemaWrite(
  facts: Pick<Session, "hasShortChains" | "isolationEpoch">,
): StoreOperation {
  const otherwise = isIsolating(facts.isolationEpoch) ? isolatedSchema : 1;
  const value = facts.hasShortChains ? shortChainsSchema : otherwise;
  return { kind: "put", table: "meta", key: "schema", value };
}

/** Adds the schema to every batch with a shortened chain, because an earlier batch may fail. */
export function withSchemaWrites(store: Store, session: Session): Store {
  return {
    ...store,
    write(operations, options) {
      if (!operations.some(storesShortChain)) return store.write(operations, options);
      session.hasShortChains = true;
      return store.write([...operations, schemaWrite(session)], options);
    },
  };
}

function storesShortChain(operation: StoreOperation): boolean {
  if (operation.kind !== "put" || operation.table !== "task") return false;
  return isShortened(operation.value.chain);
}
