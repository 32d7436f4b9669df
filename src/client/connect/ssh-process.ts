// Starts the user's ssh command, and turns its two pipes into a socket.

import type { ChildProcessByStdio } from "node:child_process";
import type { Socket } from "node:net";

/** A child's pipes are sockets, although Node's types declare plain streams. */
type Child = ChildProcessByStdio<Socket, Socket, Socket>;

/**
 * `command` is for a shell, such as `ssh -i key`, and so is `prelude`. Windows starts it directly,
 * because cmd.exe would interpret the words. If that fails, the cause appears on its stderr.
 */
export function spawnSsh(command: string, words: readonly string[], prelude = ""): Child {
  const { spawn } = process.getBuiltinModule("node:child_process");
  const [program = "ssh", ...first] =
    process.platform === "win32"
      ? windowsWords(command)
      : ["/bin/sh", "-c", `${prelude}exec ${command} "$@"`, "sh"];
  const child = spawn(program, [...first, ...words]) as Child;
  return child.on("error", ({ code, message }: NodeJS.ErrnoException) => {
    child.stderr?.unshift(code === "ENOENT" ? `${program} was not found` : message);
  });
}

/** Double quotes group words. A backslash is a separator of paths, and escapes nothing. */
export function windowsWords(command: string): readonly string[] {
  const words = command.match(/(?:[^\s"]|"[^"]*"?)+/g) ?? [];
  return words.map((word) => word.replaceAll('"', ""));
}

/** Has what `node:http` and `ws` use of a socket. Windows has no socket pair to give to ssh. */
export function socketOf(child: Child): Socket {
  const { Duplex } = process.getBuiltinModule("node:stream");
  const { stdin: input, stdout: output } = child;
  let idleTimer: NodeJS.Timeout | undefined;
  const duplex = new Duplex({
    allowHalfOpen: false,
    read: () => void output.resume(),
    // If ssh stops reading, the end of its output is what ends the socket.
    write: (chunk: Buffer, _encoding, done) =>
      void input.write(chunk, () => {
        idleTimer?.refresh();
        done();
      }),
    final: (done) => void input.end(() => done()),
    destroy(error, done) {
      clearTimeout(idleTimer);
      input.destroy();
      output.destroy();
      done(error);
    },
  });
  const socket = Object.assign(duplex, {
    bytesRead: 0,
    setTimeout(ms: number) {
      clearTimeout(idleTimer);
      idleTimer = ms > 0 ? setTimeout(() => duplex.emit("timeout"), ms).unref() : undefined;
      return duplex;
    },
    setKeepAlive: () => duplex,
    ref: () => void output.ref(),
    unref: () => void output.unref(),
  });
  input.on("error", () => undefined);
  output.on("error", (error) => socket.destroy(error)).on("end", () => socket.push(null));
  output.on("data", (chunk: Buffer) => {
    socket.bytesRead += chunk.length;
    idleTimer?.refresh();
    if (!socket.push(chunk)) output.pause();
  });
  return socket as unknown as Socket;
}
