import {
  createTableLookup,
  type OwnerLookup,
  rawEndpoint,
} from "../../../config/connection-owner.ts";
import { orUndefined } from "../../../core/errors.ts";
import { loadSocketQuery, type SocketQuery } from "./socket-diag.ts";

/**
 * Asks the kernel within the same turn of the event loop, because the server drops the request of a
 * client that has half-closed as soon as it reads that. The tables serve where it does not answer.
 */
export function createOwnerLookup(loadQuery = loadSocketQuery): OwnerLookup {
  const search = createTableLookup();
  let loaded: { readonly query: SocketQuery | undefined } | undefined;
  return async (connection) => {
    loaded ??= { query: orUndefined(loadQuery) };
    const { client, server } = connection;
    return loaded.query?.(rawEndpoint(client), rawEndpoint(server)) ?? search(connection);
  };
}
