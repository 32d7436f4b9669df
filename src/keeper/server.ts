import { createServer, type Server, type Socket } from "node:net";

import { createLineSplitter } from "../contract/keeper/line-splitter.ts";
import {
  type DaemonLine,
  encodeLine,
  type KeeperHello,
  type KeeperLine,
  parseDaemonLine,
} from "../contract/keeper/protocol.ts";
import { limits } from "../core/limits.ts";

/** Accepts daemon connections. The last daemon to send a hello replaces the previous one. */
export interface KeeperServer {
  readonly server: Server;
  /** Adopts a connection that did not come through `server`. */
  welcome(socket: Socket): void;
  report(line: KeeperLine): void;
  /** Sends pending reports. Without a daemon they are dropped, and the next daemon inquires. */
  send(): void;
  hasDaemon(): boolean;
}

export interface ServerEvents {
  take(line: DaemonLine): void;
  /** Called after each batch of messages. */
  turn(): void;
  /** A daemon connected or disconnected. */
  changed(): void;
  say(sentence: string): void;
}

export function createKeeperServer(hello: KeeperHello, events: ServerEvents): KeeperServer {
  let daemon: Socket | undefined;
  let told = "";
  const ignore = createIgnoring(events.say);

  function become(socket: Socket): void {
    if (daemon === socket) return;
    const before = daemon;
    daemon = socket;
    told = "";
    before?.end(encodeLine({ kind: "replaced" }));
    events.changed();
  }

  function take(socket: Socket, text: string): void {
    const line = parseDaemonLine(text);
    if (line.kind === "hello") become(socket);
    if (line.kind === "unknown") return ignore(`has the unknown kind ${line.name}`);
    if (line.kind === "malformed") return ignore(`is malformed: ${line.reason}`);
    if (socket === daemon) events.take(line);
  }

  function welcome(socket: Socket): void {
    const split = createLineSplitter(
      (line) => take(socket, line),
      () => {
        events.say("Disconnected a node that sent a line that is too long.");
        socket.destroy();
      },
      limits.keeperLineCharactersMax,
    );
    socket.setEncoding("utf8");
    socket.on("data", (piece: string) => {
      split(piece);
      events.turn();
    });
    socket.on("error", (error) =>
      events.say(`The connection to the node failed: ${error.message}.`),
    );
    socket.on("close", () => {
      if (daemon !== socket) return;
      daemon = undefined;
      events.changed();
    });
    socket.write(encodeLine(hello));
  }

  return {
    server: createServer(welcome),
    welcome,
    report(line) {
      if (daemon !== undefined) told += encodeLine(line);
    },
    send() {
      if (told === "" || daemon === undefined) return;
      const text = told;
      told = "";
      daemon.write(text);
      if (daemon.writableLength > limits.keeperUnreadBytesMax) daemon.destroy();
    },
    hasDaemon: () => daemon !== undefined,
  };
}

/** Logs only the 1st, 10th, 100th, … ignored line, to keep the log small. */
function createIgnoring(say: (sentence: string) => void): (what: string) => void {
  let ignored = 0;
  return (what) => {
    ignored += 1;
    if (!/^10*$/.test(String(ignored))) return;
    say(`Ignored ${ignored} lines from the node so far; the last one ${what}.`);
  };
}
