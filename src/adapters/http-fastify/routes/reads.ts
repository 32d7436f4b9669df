import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

import { readArchives, readLogs } from "../../../contract/routes/reads.ts";
import { restrictionOf } from "../../../core/access/caller.ts";
import { BlanketError } from "../../../core/errors.ts";
import { isTaskId } from "../../../core/ids.ts";
import { logStreams } from "../../../core/log/live.ts";
import { isSearchText, searchTextAdvice } from "../../../core/log/search.ts";
import type { Read, Wanted } from "../../../core/peer/reads.ts";
import type { PeopleControl } from "../../../ports/control/people.ts";
import type { ReadsControl } from "../../../ports/control/reads.ts";
import { sendStream } from "../file-answer.ts";
import { serve, type RouteDeps } from "../serve.ts";

type Listed = Omit<Read, "id"> & { readonly id: string };

export function serveReads(
  app: FastifyInstance,
  { control, holds }: RouteDeps<ReadsControl & PeopleControl>,
): void {
  function send(reply: FastifyReply, tasks: readonly Listed[], wanted: Wanted): FastifyReply {
    const { request } = reply;
    const types = restrictionOf(request.caller);
    const asked = { reads: tasks.map(withWholeId), wanted: { ...wanted, types } };
    const hold = holds.hold(reply, "finite");
    try {
      const lines = control.readMany(asked, admission(control, request), hold.signal);
      return sendStream(reply.type("application/jsonl; charset=utf-8"), hold, lines);
    } catch (error) {
      hold.release();
      throw error;
    }
  }

  serve(app, readArchives, ({ body: { tasks, ...part } }, reply) =>
    send(reply, tasks, { kind: "archive", part }),
  );

  serve(app, readLogs, ({ body: { tasks, stream = "both", tail, lines, text } }, reply) => {
    const streams = stream === "both" ? logStreams : [stream];
    if (text === undefined)
      return send(reply, tasks, { kind: lines ? "lines" : "bytes", streams, tailLines: tail });
    if (!isSearchText(text)) throw invalid("text", `text is not valid; ${searchTextAdvice}.`);
    if (tail !== undefined || lines === true)
      throw invalid("text", "text cannot be used with tail or lines; remove one of them.");
    return send(reply, tasks, { kind: "search", streams, text });
  });
}

/** The checks that `keepTasksPrivate` and `enforceRestrictions` make of a task in the path. */
function admission(control: PeopleControl, { actor, restricted }: FastifyRequest) {
  const isPerson = control.checksAccount(actor);
  return async ({ id }: Read): Promise<void> => {
    if (isPerson) await control.admitToTask(actor, id, "restricted");
    await restricted?.find(id);
  };
}

/** A prefix or a name could mean one task in the check, and another in the read. */
function withWholeId({ id, ...rest }: Listed): Read {
  if (isTaskId(id)) return { id, ...rest };
  throw invalid("tasks", `${JSON.stringify(id.slice(0, 80))} is not a task id; send whole ids.`);
}

function invalid(field: string, message: string): BlanketError {
  return new BlanketError("QUERY_INVALID", message, { field });
}
