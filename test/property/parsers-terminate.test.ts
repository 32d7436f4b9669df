/**
 * Goal: every parser of ours returns on any input, or throws an error that is meant for users.
 * Method: seeded strings made of syntax fragments, and each fragment repeated to 16 KiB. A loop
 * would block the test runner's own timer, so the parsers run under a V8 watchdog.
 */

import { runInNewContext } from "node:vm";

import * as fc from "fast-check";
import { describe, expect, it } from "vitest";

import { psFlags } from "../../src/cli/flags/flag-table.ts";
import { readTimeFlag } from "../../src/cli/flags/read-time.ts";
import { knownFlags, readWords } from "../../src/cli/flags/read-words.ts";
import { readAddress } from "../../src/config/read-setting.ts";
import { loadType } from "../../src/config/task-type/load-type.ts";
import { parseJoinToken } from "../../src/contract/config/join-token.ts";
import { parseIfMatch } from "../../src/contract/rest/edit.ts";
import { parseEventNames } from "../../src/contract/rest/event-names.ts";
import { parseEventPosition } from "../../src/contract/rest/event-position.ts";
import { parseLogPosition } from "../../src/contract/rest/log-position.ts";
import { parseSubmission } from "../../src/contract/rest/submission.ts";
import { parseTaskCursor } from "../../src/contract/rest/task-cursor.ts";
import { parseTaskQuery } from "../../src/contract/rest/task-query.ts";
import { locateKeys, placeProblem } from "../../src/contract/text/locate-keys.ts";
import { createJsonSplitter } from "../../src/contract/text/split-json.ts";
import { readCredential } from "../../src/core/access/credential.ts";
import { decodeText } from "../../src/core/decode-text.ts";
import { adviseOnDuration, parseDuration } from "../../src/core/duration.ts";
import { BlanketError } from "../../src/core/errors.ts";
import { adviseOnSize, parseSize } from "../../src/core/input/size.ts";
import { parseLogOrder } from "../../src/core/log/order.ts";
import { adviseOnTime, parseTime } from "../../src/core/parse-time.ts";
import { parseTemplate } from "../../src/core/task-type/template.ts";
import { parsePeerAddress } from "../../src/node/config/read-peer-address.ts";
import { sha256 as hash } from "../../src/node/sha256.ts";

const numRuns = Number(process.env["BLANKET_RUNS"] ?? 300);
const seed = Number(process.env["BLANKET_SEED"] ?? 1);
const load = (text: string) => {
  const { type, problems } = loadType("a", Buffer.from(text));
  expect(type === undefined).toBe(problems.length > 0);
};

const toml = ["[", "]", "[[", "a.", "a", "=1\n", "={", "}", '"', "'", '"""', "\\", " ", "\n", "#"];
const shell = [
  "$(",
  ")",
  "${",
  "}",
  "`",
  '"',
  "'",
  "\\",
  "<<E\n",
  "\nE\n",
  "$((",
  "{{",
  "{{.A}}",
  "case ",
  "#",
  " ",
];
const value = ["1", "0.", ":", "-", " ", "h", "M", "t", "+", ",", "_", "/", "2027-01-05", "pm"];
const token = [
  "1",
  "-",
  ".",
  ",",
  " ",
  "a",
  "=",
  ":",
  "[",
  "/",
  '"',
  "o1\n",
  "blanket1_",
  "Bearer ",
];

const parsers: Record<string, [fragments: string[], parse: (text: string) => unknown]> = {
  "type files": [toml, load],
  "keys of type files": [toml, (text) => load(`command="x"\nretry={${JSON.stringify(text)}=1}`)],
  "the key locator": [toml, (key) => placeProblem({ key, message: "" }, locateKeys(key))],
  "templates and the shell scanner": [shell, (text) => parseTemplate(`${text}{{.A}}`, "bash")],
  encodings: [["ÿ", "þ", "\0", "Ø", "a", "Ã"], (text) => decodeText(Buffer.from(text, "latin1"))],
  "JSON lists": [
    ["{", "}", "[", "]", ",", '"', "\\", " ", "\n"],
    (text) => createJsonSplitter().push(text),
  ],
  durations: [value, (text) => parseDuration(text) ?? adviseOnDuration(text)],
  times: [value, (text) => parseTime(text) ?? adviseOnTime(text)],
  "time flags": [value, (text) => readTimeFlag("--at", text, { now: 1e12, direction: "past" })],
  "time filters": [value, (createdAfter) => parseTaskQuery({ createdAfter })],
  sizes: [value, (text) => parseSize(text) ?? adviseOnSize(text)],
  states: [token, (states) => parseTaskQuery({ states })],
  "join tokens": [token, (text) => parseJoinToken(hash, text)],
  credentials: [token, readCredential],
  addresses: [token, (text) => parsePeerAddress(text) ?? readAddress(text, "http")],
  cursors: [token, parseTaskCursor],
  positions: [token, (text) => [parseEventPosition(text), parseLogPosition(text, "both")]],
  "log orders": [token, parseLogOrder],
  "event names": [token, parseEventNames],
  "If-Match": [token, parseIfMatch],
  directives: [
    ["1", "a", ":", ",", "=", " ", "\n", "'", "$", "."],
    (text) => parseSubmission({ type: "bash_task", jobScript: `#PBS -l nodes=1:mem=${text}` }),
  ],
  "the commands of job scripts": [
    shell,
    (text) => parseSubmission({ type: "bash_task", jobScript: `#SBATCH -t 1\n${text}` }),
  ],
  flags: [
    ["-", "t", "q", "=", " ", "--types"],
    (text) => readWords(knownFlags(psFlags), text.slice(0, 999).split(" ")),
  ],
};

describe("on any input", () => {
  it.each(Object.entries(parsers))(
    "the parser of %s terminates",
    async (_name, [fragments, parse]) => {
      const fragment = fc.oneof(
        { arbitrary: fc.constantFrom(...fragments), weight: 9 },
        fc.string({ unit: "binary", maxLength: 2 }),
      );
      const texts = [
        ...(await fc.sample(fc.string({ unit: fragment, maxLength: 30, size: "max" }), {
          seed,
          numRuns,
        })),
        ...fragments.map((each) => `${fragments[0]}${each.repeat(16_384 / each.length)}!`),
      ];
      let current = "";
      let finished = 0;
      const parseAll = () => {
        for (current of texts) {
          try {
            parse(current);
          } catch (error) {
            if (!(error instanceof BlanketError)) throw error;
          }
          finished += 1;
        }
      };
      try {
        runInNewContext("parseAll()", { parseAll }, { timeout: 20_000 + numRuns });
      } catch (cause) {
        throw new Error(`seed ${seed}, input ${JSON.stringify(current.slice(0, 200))}`, { cause });
      }
      expect(finished).toBe(texts.length);
    },
  );
});
