/**
 * Follows a guide whose commands are all in `sh` fences. A `text` fence right after one is the
 * whole of its stdout, in which `…` stands for any part of a line.
 */
import { expect } from "vitest";

import { pageText, printedCommands, type Terminal } from "./printed-commands.ts";

export interface Step {
  readonly section: string;
  readonly commands: string;
  readonly output: string | undefined;
}

/** Fails if the page prints a command or an output that belongs to no step. */
export function stepsOf(page: string): readonly Step[] {
  const text = pageText(page);
  const printed = printedCommands({ page });
  const fences = [...text.matchAll(/^```sh\n([^]*?)\n```\n(?:\n```text\n([^]*?)```$)?/gm)];
  const steps = fences.map(([, commands = "", output], index) => ({
    section: printed[index]?.section ?? "",
    commands,
    output,
  }));
  expect(steps.map(({ commands }) => commands)).toEqual(printed.map(({ line }) => line));
  const outputs = steps.filter(({ output }) => output !== undefined);
  expect(outputs).toHaveLength(text.split("```text").length - 1);
  return steps;
}

export async function follow(shell: Pick<Terminal, "run">, steps: readonly Step[]): Promise<void> {
  expect(steps).not.toEqual([]);
  for (const { commands, output } of steps) {
    const printed = await shell.run(commands);
    if (output !== undefined) expect(printed, commands).toMatch(patternOf(output));
  }
}

export function patternOf(output: string): RegExp {
  const parts = output.split("…").map((part) => part.replaceAll(/[$()*+.?[\\\]^{|}]/g, "\\$&"));
  return new RegExp(`^${parts.join(".+")}$`);
}
