/**
 * Goal: at every place of a line that is being typed, what may stand there is offered.
 * Method: lines are completed against a fake node behind real REST, and against nobody.
 */
import {
  afterAll,
  afterEach,
  beforeAll,
  beforeEach,
  expect,
  onTestFinished,
  test,
  vi,
} from "vitest";

import { commands } from "../../../../src/cli/command-table.ts";
import { answerLine } from "../../../../src/cli/complete/answer-line.ts";
import { makeCertificate } from "../../../support/certificate.ts";
import { startRest, type Rest } from "../../../support/rest.ts";
import { shownTask } from "../../../support/shown.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

let rest: Rest;
beforeAll(async () => {
  rest = await startRest();
  rest.control.put(shownTask({ id: "aaaaaaaa-0000-8000-8000-000000000001", type: "render" }));
  rest.control.put(
    shownTask({ id: "aabbbbbb-0000-8000-8000-000000000001", type: "backup", state: "RUNNING" }),
  );
});
afterAll(() => rest.stop());

// A completion leaves out what the node has not answered in 1.5 s, which a busy machine may take.
beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] }));
afterEach(() => void vi.useRealTimers());

/** The words that are offered. */
async function offered(line: string, url = rest.url): Promise<readonly string[]> {
  const answer = await answerLine(line, { BLANKET_URL: url });
  return answer.split("\n").flatMap((one) => (one === "" ? [] : [one.replace(/\t.*/, "")]));
}

test("commands, with what they do", async () => {
  expect(await offered("blanket ")).toEqual(Object.keys(commands));
  expect(await answerLine("blanket show", {})).toBe("show\tShow the details of a task.\n");
  expect(await offered("blanket help ver")).toEqual(["version"]);
  expect(await offered("blanket nothing ")).toEqual([]);
});

test.each([
  ["ps --st", ["--states"]],
  ["ps -s run", ["RUNNING"]],
  ["ps --states=RUNNING,wai", ["--states=RUNNING,WAITING"]],
  ["--stop", ["--stop-tasks"]],
  ["logs --stream std", ["stdout", "stderr"]],
  ["token create --scope ", ["read", "submit", "admin"]],
  ["ls no", ["nodes"]],
  ["submit -f ", [":files"]],
  ["run --wait -- ma", [":files"]],
  ["export ", [":files"]],
  ["version x", []],
  ["-u otter sho", ["show"]],
  ["--context=lab -p 1 ps --st", ["--states"]],
  ["-u otter schedule ne", ["next"]],
  ["schedule -u otter ne", ["next"]],
  ["--context lo", ["local"]],
  ["-u otter --cont", ["--context"]],
  ["run -it --fol", ["--follow"]],
  ["wait last --timeout ", []],
])("%s can go on with %j", async (line, words) => {
  expect(await offered(`blanket ${line}`)).toEqual(words);
});

test("what the node knows, and the command can be done to", async () => {
  expect(await offered("blanket show aa")).toEqual(["aaaaaaaa", "aabbbbbb"]);
  expect(await offered("blanket resume ")).toEqual(["last", "all", "aaaaaaaa", "aabbbbbb"]);
  expect(rest.control.lists.at(-1)?.filter.states).toEqual(["PAUSED"]);
  expect(await offered("blanket show aaaaaaaa-")).toEqual(["aaaaaaaa-0000-8000-8000-000000000001"]);
  expect(await offered("blanket cordon r")).toEqual(["rabbit"]);
  const [worker] = await rest.control.addWorkers(["gpu"], 1);
  expect(await offered("blanket rm type ")).toEqual(await offered("blanket submit "));
  expect(await offered("blanket rm worker ")).toEqual([worker?.id]);
  expect(await offered("blanket worker drain ")).toEqual([worker?.id]);
  expect(await offered("blanket submit bash")).toEqual(["bash_task"]);
  expect(await offered(`blanket show -p ${rest.port} aab`, "127.0.0.1:1")).toEqual(["aabbbbbb"]);
  expect(await offered(`blanket -p ${rest.port} show aab`, "127.0.0.1:1")).toEqual(["aabbbbbb"]);
});

test("a node that speaks HTTPS alone, where its certificate is believed", async () => {
  const { certificate, key } = makeCertificate(await tempDirectory());
  const secure = await startRest({ tls: { certificate, key } });
  onTestFinished(() => secure.stop());
  const line = `blanket submit --url=${secure.url} `;
  expect(await answerLine(`${line}--ca ${certificate} bash`, {})).toMatch(/^bash_task\t/);
  expect(await answerLine(`${line}bash`, { BLANKET_CA: certificate })).toMatch(/^bash_task\t/);
  expect(await answerLine(`${line}bash`, {})).toBe("");
  expect(await answerLine(`${line}bash`, { BLANKET_CA: "/nothing/there" })).toBe("");
});

test("no node, and none that can be asked so, is no error", async () => {
  for (const url of ["127.0.0.1:1", "https://127.0.0.1:1", "ftp://x"]) {
    expect(await offered("blanket show ", url)).toEqual(["last"]);
  }
});
