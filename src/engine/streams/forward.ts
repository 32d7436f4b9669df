// Connects a stream to a port of a task, or answers a probe of that port.

import { BlanketError } from "../../core/errors.ts";
import { shortIdDigits } from "../../core/ids.ts";
import { portNumberOf } from "../../core/resources/ports.ts";
import type { Frame, Link } from "../../core/stream/frames.ts";
import type { TaskPort } from "../../ports/sockets.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { accountOf } from "../execution/person.ts";
import type { Target } from "./exec.ts";
import type { OpenCommands } from "./open-commands.ts";
import { refused } from "./refusals.ts";
import { portAskedFor } from "./shared-port.ts";

interface ForwardDeps {
  readonly ports: Pick<EnginePorts, "accounts" | "sockets">;
  readonly options: EngineOptions;
  readonly openCommands: OpenCommands;
}

export async function forwardLink(deps: ForwardDeps, target: Target): Promise<Link> {
  const { ports, options, openCommands } = deps;
  const { sockets } = ports;
  if (sockets === undefined) throw refused(`forward is not supported on ${options.name}.`);
  const { record, driver, open, signal } = target;
  const given = portAskedFor(open);
  const port = {
    ...findPort(target, given),
    commands: openCommands.processesIn(record.id),
    userId: await listeningUser(deps, target),
  };
  if (open.probe === undefined) {
    const link = await sockets.connect(port, signal);
    if (link !== undefined) return link;
  } else if (await sockets.reaches(port)) {
    return only({ kind: "exit", exitCode: 0, host: sockets.hostName });
  }
  const id = record.id.slice(0, shortIdDigits);
  if (driver.isIsolated && !port.isPublished && (await sockets.hasOwnNetwork(port))) {
    throw refused(
      `${id} runs in a container that does not publish port ${given}; start it with --expose NAME=${given}.`,
    );
  }
  const isNumberShown = portNumberOf(given) === undefined && !target.isGuest;
  const named = isNumberShown ? `${given} (${port.port})` : given;
  const where = port.isPublished ? ", on the address 0.0.0.0" : "";
  const reason = `no process of ${id} listens on its port ${named}; start the server there${where}.`;
  if (open.probe === undefined) throw refused(reason);
  return only({ kind: "exit", exitCode: 1, reason, host: sockets.hostName });
}

/** Undefined without accounts, and if a container runtime listens for the task. */
async function listeningUser({ ports }: ForwardDeps, { record, driver }: Target) {
  if (driver.isIsolated) return undefined;
  const account = await accountOf(ports, record.decided.spec);
  return (account ?? ports.accounts?.taskUser)?.userId;
}

function findPort({ record, driver }: Target, given: string): TaskPort {
  const { id, started, decided } = record;
  const { pid = 0, ports: declared = {} } = started[decided.value.n] ?? {};
  const port = Object.hasOwn(declared, given) ? declared[given] : portNumberOf(given);
  if (port === undefined) {
    const names = Object.keys(declared).join(", ");
    const message = `${id} has no such port; give a number from 1 to 65535${names && `, or one of ${names}`}.`;
    throw new BlanketError("FIELD_INVALID", message);
  }
  // On the node, a port that the container does not publish may belong to any program.
  const isPublished = driver.isIsolated === true && Object.values(declared).includes(port);
  return { id, pid, port, isPublished };
}

function only(frame: Frame): Link {
  async function* frames(): AsyncGenerator<Frame> {
    yield frame;
  }
  return { frames: frames(), send: async () => undefined };
}
