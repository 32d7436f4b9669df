import type { FastifyInstance } from "fastify";

import { listChannels, testChannel } from "../../../contract/routes/channels.ts";
import type { ChannelControl } from "../../../ports/control/channels.ts";
import { serve, type RouteDeps } from "../serve.ts";

export function serveChannels(app: FastifyInstance, { control }: RouteDeps<ChannelControl>): void {
  serve(app, listChannels, () => control.channels());
  serve(app, testChannel, (request) =>
    control.testChannel(request.params.name, request.actor.account),
  );
}
