import { Type } from "typebox";

import { portsProblem } from "../../core/resources/ports.ts";
import { invalid } from "../schema/text-checks.ts";

function switchField<Name extends string>(field: Name, description: string) {
  return {
    field,
    body: Type.Boolean({ examples: [false] }),
    description,
    onNull: "turns it off",
    view: Type.Boolean({ description }),
    parse: (given: boolean) => given,
  };
}

function portList(description: string, example: readonly string[]) {
  const list = Type.Array(Type.String(), { description, examples: [example] });
  return Type.Unsafe<readonly string[]>(list);
}

const ports =
  "Ports that the task listens on: a name for any free one, or `NAME=NUMBER`. With `:shared` at its end, others may forward to it.";

/** The options of a task that let clients reach it. See `restFields`. */
export const streamFields = {
  tty: switchField("tty", "Run the command on a pseudo-terminal."),
  interactive: switchField(
    "interactive",
    "Start the command once a client has attached, and read its input from that. After a minute without one, a task with `tty` and without `here` starts anyway, and any other fails.",
  ),
  here: switchField("here", "Like `interactive`, and also take that client's environment."),
  ports: {
    field: "ports",
    body: portList(ports, ["web"]),
    description: `${ports} The task finds each in \`PORT_NAME\`. Replaces the type's.`,
    onNull: "declares none",
    view: portList(ports, []),
    parse(given: readonly string[]): readonly string[] {
      const problem = portsProblem(given);
      if (problem === undefined) return given;
      throw invalid("ports", `${problem}.`);
    },
  },
} as const;
