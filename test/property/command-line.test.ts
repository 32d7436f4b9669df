/**
 * Goal: the checks before oclif's parser change the meaning of no line that they let through.
 * Method: random lines for `blanket run`, parsed with the checks and by oclif alone.
 */
import { parse } from "@oclif/core/parser";
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { Run } from "../../src/cli/commands/run.ts";
import { parseLine } from "../support/command-lines.ts";

const value = fc.constantFrom("a", "", "-", "-5", "a=b", "a b", "a\nb", "--x", "—", "é");
const flag = fc.constantFrom("--name", "--tags", "-t", "-e", "-qe", "--cwd");
const piece = fc.oneof(
  fc.constantFrom("--wait", "-q", "-qq").map((word) => [word]),
  fc.tuple(flag, value),
  fc.tuple(flag, value).map(([name, text]) => [`${name}=${text}`]),
  fc.constantFrom("-ta", "-qta=b", "-e-5").map((word) => [word]),
);
const command = fc.array(fc.oneof(value, flag, fc.constant("--")), { maxLength: 3 });

const outcome = (parsing) => parsing.catch(() => "refused");

test("a line without a mistake means what it does to oclif", async () => {
  await fc.assert(
    fc.property(fc.array(piece, { maxLength: 4 }), command, async (pieces, rest) => {
      const argv = [...pieces.flat(), "--", "make", ...rest];
      const plain = parse(argv, Run).then(({ args, flags }) => ({ id: "run", ...args, ...flags }));
      expect(await outcome(parseLine(["run", ...argv]))).toEqual(await outcome(plain));
    }),
  );
});

test("`--` is never a flag's value, wherever it stands", async () => {
  await fc.assert(
    fc.property(fc.array(piece, { maxLength: 2 }), flag, async (pieces, name) => {
      const parsing = parseLine(["run", ...pieces.flat(), name, "--", "make"]);
      await expect(parsing).rejects.toMatchObject({ code: "COMMAND_INVALID" });
    }),
  );
});
