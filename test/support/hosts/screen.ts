import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { rmSync } from "node:fs";

import { onTestFinished } from "vitest";

import { quoteWord } from "../../../src/core/task-type/template.ts";
import { launcher } from "../cli.ts";
import { eventually } from "../eventually.ts";

/**
 * Runs `blanket ARGS` in a private tmux server, until the test ends. The screen shows
 * `blanket exited with N` afterwards. `prefix` can move the command to another host.
 */
export function openScreen(url: string, args: readonly string[], prefix: readonly string[] = []) {
  return openScreenOf([...prefix, launcher, ...args], { ...process.env, BLANKET_URL: url });
}

/** The same for any command. */
export function openScreenOf(program: readonly string[], env = process.env) {
  const server = ["-u", "-L", `blanket-test-${randomUUID()}`, "-f", "/dev/null"];
  const tmux = (...words: string[]) =>
    execFileSync("tmux", [...server, ...words], { env, encoding: "utf8" });
  const command = program.map((word) => quoteWord(word)).join(" ");
  const script = `${command}; echo "blanket exited with $?"; exec cat`;
  tmux("new-session", "-d", "-x", "100", "-y", "40", "sh", "-c", script);
  const socket = tmux("display-message", "-p", "#{socket_path}").trim();
  onTestFinished(() => {
    tmux("kill-server");
    rmSync(socket, { force: true });
  });
  const text = () => tmux("capture-pane", "-p", "-J", "-S", "-").replaceAll(/ +$/gm, "");
  return {
    tmux,
    text,
    press: (...keys: string[]) => void tmux("send-keys", ...keys),
    enter: (line: string) => void tmux("send-keys", line, "Enter"),
    shows: (pattern: RegExp) =>
      eventually(
        `the screen shows ${pattern}`,
        () => {
          const match = pattern.exec(text());
          if (match === null) throw new Error(text().trimEnd());
          return match;
        },
        60_000,
      ),
  };
}
