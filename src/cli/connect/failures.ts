import { hasCode } from "../../client/failures.ts";
import { BlanketError } from "../../core/errors.ts";
import { isTaskId } from "../../core/ids.ts";
import { shortId } from "../present/short-id.ts";

/** For a command that gives up on a task because it cannot reach the cluster. */
export function goesOn(error: unknown, id: string, command: "wait" | "logs -f"): unknown {
  if (!hasCode(error, "NODE_UNREACHABLE", "NODE_STOPPING")) return error;
  const short = isTaskId(id) ? shortId(id) : id;
  const [cause] = error.message.split(/(?:[.;] |\.$)(?![^(]*\))/);
  const message = `${cause}. The task ${short} goes on without this command; return to it with \`blanket ${command} ${short}\`.`;
  return new BlanketError(error.code, message, { ...error.details, id }, error);
}
