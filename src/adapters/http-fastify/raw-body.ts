import type { FastifyInstance, FastifyRequest } from "fastify";

import { BlanketError } from "../../core/errors.ts";

/** Registers routes whose body is a file of any size and type; see {@link rawBody}. */
export async function serveRawBodies(
  app: FastifyInstance,
  serveRoutes: (scope: FastifyInstance) => void,
): Promise<void> {
  await app.register(async (scope) => {
    scope.removeAllContentTypeParsers();
    scope.addContentTypeParser("*", (_request, payload, parsed) => parsed(null, payload));
    serveRoutes(scope);
  });
}

/** Streams the request body. @throws UPLOAD_INVALID if it is interrupted */
export async function* rawBody({ raw }: FastifyRequest): AsyncGenerator<Uint8Array> {
  try {
    yield* raw;
  } catch (cause) {
    throw new BlanketError(
      "UPLOAD_INVALID",
      "the upload was interrupted; send it again.",
      {},
      cause,
    );
  }
}
