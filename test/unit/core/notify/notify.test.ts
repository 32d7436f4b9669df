import * as fc from "fast-check";
import { describe, expect, test } from "vitest";

import { parseChannels } from "../../../../src/contract/config/channels.ts";
import { parseSchedule } from "../../../../src/contract/rest/schedule.ts";
import { parseSubmission } from "../../../../src/contract/rest/submission.ts";
import { BlanketError } from "../../../../src/core/errors.ts";
import { greetingName, ownerAddress } from "../../../../src/core/notify/addresses.ts";
import { webhookFormats } from "../../../../src/core/notify/channel.ts";
import { webhookBody } from "../../../../src/core/notify/chat.ts";
import { headline, messageText, messageVariables } from "../../../../src/core/notify/formats.ts";
import { withLog } from "../../../../src/core/notify/message.ts";
import { joinExtensionFields } from "../../../../src/core/record/extension-fields.ts";
import { ownerMailFindings } from "../../../../src/present/health/cluster.ts";

const seeded = { seed: 20, numRuns: 60 };
const ruleOf = (notify) => parseSubmission({ type: "plain", notify }).notify;

describe("notify", () => {
  test("has default events, and overdue implies its event", () => {
    expect(ruleOf({ to: ["ops", "ops"] })).toEqual({
      on: ["failure", "recovery", "lost", "missed"],
      to: ["ops"],
    });
    expect(ruleOf({ on: ["Lost"], to: ["ops"], overdue: "1m" })).toEqual({
      on: ["lost", "overdue"],
      to: ["ops"],
      overdueMs: 60_000,
    });
  });

  test.each([
    [{ to: ["https://example.org/hook"] }, "notify.to"],
    [{ to: ["ops"], on: ["failed"] }, "notify.on"],
    [{ to: ["ops"], on: [] }, "notify.on"],
    [{ to: ["ops"], on: ["overdue"] }, "notify.on"],
    [{ to: ["ops"], overdue: 0 }, "notify.overdue"],
  ])("refuses %j", (notify, field) => {
    expect(() => ruleOf(notify)).toThrow(expect.objectContaining({ details: { field } }));
  });

  test("may stand beside a schedule's task, but not in both places", () => {
    const [notify, task] = [{ on: ["missed"], to: ["ops"] }, { type: "plain" }];
    expect(parseSchedule({ when: "@daily", task, notify }).task.notify).toEqual(notify);
    expect(() => parseSchedule({ when: "@daily", task: { ...task, notify }, notify })).toThrow(
      "both",
    );
  });
});

describe("a channel table", () => {
  const reader = {
    refuse(key, sentence) {
      throw new BlanketError("CONFIG_INVALID", sentence, { key });
    },
    readFile: () => "pem",
  };
  const read = (ops) => parseChannels({ ops }, reader).ops;
  const hook = { kind: "webhook", url: "https://example.org/S3CRET" };
  const mail = {
    kind: "mail",
    host: "example.org",
    from: "A <a@example.org>",
    to: "b@example.org",
  };
  const login = { user: "a", password: "S3CRET" };

  test("takes only a name or an address as helo", () => {
    for (const helo of ["out.example.org", "[192.0.2.1]"])
      expect(read({ ...mail, helo })).toMatchObject({ helo });
    expect(() => read({ ...mail, helo: "a\r\nQUIT" })).toThrow(
      expect.objectContaining({ details: { key: "channels.ops.helo" } }),
    );
  });

  test("requires TLS if it has a password", () => {
    expect(read(mail)).toMatchObject({ port: 25, tls: "auto", to: ["b@example.org"] });
    expect(read({ ...mail, ...login })).toMatchObject({ port: 587, tls: "starttls" });
    expect(read({ ...mail, ...login, port: 465 })).toMatchObject({ tls: "implicit" });
  });

  test.each([
    [{ url: hook.url }, "kind"],
    [{ ...hook, url: "example.org/S3CRET" }, "url"],
    [{ ...hook, secret: "S3CRET!" }, "secret"],
    [{ ...hook, password: "S3CRET" }, "password"],
    [{ ...mail, ...login, tls: "none" }, "tls"],
    [{ ...mail, password: "S3CRET" }, "password"],
    [{ ...mail, host: "smtp://a:S3CRET@example.org" }, "host"],
    [{ ...mail, from: "a@example.org\nBcc: c@example.org" }, "from"],
    [{ kind: "task" }, "type"],
    [{ ...mail, to: "{user}@a.test" }, "to"],
    [{ ...mail, to: "{{owner}}@a.test" }, "to"],
    [{ ...mail, to: "${owner}@a.test" }, "to"],
    [{ ...mail, to: "a@{owner}.test" }, "to"],
    [{ ...mail, to: "{owner} <a@a.test>" }, "to"],
    [{ ...mail, to: ["{owner}", "{owner}@a.test"] }, "to"],
    [{ ...mail, from: "{owner}@a.test" }, "from"],
    [{ ...hook, url: `${hook.url}/{owner}` }, "url"],
    [{ ...hook, headers: { Authorization: "S3CRET\r\nHost: other" } }, "headers"],
    [{ ...hook, headers: { "Bearer S3CRET": "" } }, "headers"],
    [{ ...hook, headers: { "Content-Length": "1" } }, "headers"],
    [{ ...hook, remind: "1h" }, "remind"],
    [{ ...hook, fold: true, remind: "soon" }, "remind"],
    [{ ...hook, kind: "heartbeat", fold: true }, "fold"],
  ])("refuses %j without quoting a secret", (table, key) => {
    const message = expect.not.stringContaining("S3CRET");
    expect(() => read(table)).toThrow(
      expect.objectContaining({ details: { key: `channels.ops.${key}` }, message }),
    );
  });

  function kindOrCode(table) {
    try {
      return read(table).kind;
    } catch (error) {
      return error.code;
    }
  }

  test("is accepted or refused, whatever one key holds", async () => {
    const key = fc.constantFrom(
      "kind",
      "url",
      "secret",
      "host",
      "port",
      "to",
      "from",
      "tls",
      "ca",
      "headers",
      "fold",
      "remind",
    );
    await fc.assert(
      fc.property(fc.constantFrom(hook, mail), key, fc.jsonValue(), (table, name, value) => {
        expect([table.kind, "CONFIG_INVALID"]).toContain(kindOrCode({ ...table, [name]: value }));
      }),
      seeded,
    );
  });
});

test("task text cannot leave its code block in chat, or mention anyone", async () => {
  const pieces = fc.constantFrom(
    "`",
    "```",
    "<!channel>",
    "@here",
    "<http://a|b>",
    "&lt;",
    "\n",
    "\u001B[31m",
    "\0",
  );
  const texts = fc.array(pieces).map((all) => all.join(""));
  await fc.assert(
    fc.property(texts, texts, (reason, log) => {
      const { text } = JSON.parse(
        webhookBody(
          "slack",
          withLog(
            {
              title: "failed",
              at: "",
              reason: reason.replaceAll("\0", "").replaceAll("\u001B", ""),
            },
            log,
          ),
        ),
      );
      expect(text.slice(3, -3)).not.toMatch(/``|[<>]|@here|&(?!amp;|lt;|gt;)|[^\P{Cc}\n]/u);
    }),
    seeded,
  );
});

test.for([
  ["start\n10%\r20%\r30%\nTraceback\n", "start\n30%\nTraceback\n"],
  ["\r10%\r20%\r\u001B[K", "20%"],
  ["10%\r   \rdone\n", "done\n"],
  ["one\r\ntwo\r\r\n\r\n", "one\ntwo\n\n"],
])("a message keeps the last state of each line of %j", ([log, shown]) => {
  expect(withLog({}, log).log).toBe(shown);
});

test.for([
  ["rabbit", "lab.example", "rabbit.lab.example"],
  ["rabbit.uni.example", "lab.example", "rabbit.uni.example"],
  ["Rabbit.local", "lab.example", "rabbit.lab.example"],
  ["rabbit", "rabbit.lab.example", "rabbit.lab.example"],
  ["localhost.localdomain", "lab.example", "lab.example"],
  ["my_pc", "lab.example", "lab.example"],
  ["rabbit", "", "rabbit"],
])("the host %s with a sender at %j greets as %s", ([host, domain, name]) => {
  expect(greetingName(host, domain)).toBe(name);
});

test("the join of every version keeps a delivery over a later failure", () => {
  const delivered = { field: { about: 0, advance: 2, at: 1, node: "a", since: 0 } };
  const failing = { field: { about: 0, advance: 0, at: 9, node: "z", since: 0, error: "down" } };
  expect(joinExtensionFields(delivered, failing)).toEqual(delivered);
  expect(joinExtensionFields(failing, delivered)).toEqual(delivered);
});

test.for([
  ["ada.l-1", "ada.l-1@lab.test", "ada.l-1@localhost"],
  ["ada@ad.example", undefined, "ada@ad.example"],
  ...[
    "AD\\ada",
    "AD+ada",
    "a%b",
    "a!b",
    "a,b",
    "a b",
    "a\n",
    "a@b@c",
    "a@",
    "$&",
    "-a",
    "a..b",
    "",
  ].map((name) => [name, undefined, undefined]),
])("the account %j is one address or none", ([account, ...expected]) => {
  expect(["{owner}@lab.test", "{owner}"].map((to) => ownerAddress(to, account))).toEqual(expected);
});

test("every format names the owner, and a subject only an account", () => {
  const message = { title: "train failed", at: "", owner: "grace" };
  const summary = { title: "1 message", at: "", messages: [message] };
  for (const one of [message, summary]) {
    for (const format of webhookFormats) expect(webhookBody(format, one)).toContain("grace");
    expect(messageText(one)).toContain("grace");
  }
  expect(messageVariables(message).NOTIFY_OWNER).toBe("grace");
  expect(headline(message)).toBe("train failed");
  expect(headline({ ...message, account: "grace" })).toBe("grace: train failed");
});

test("doctor warns of {owner} without accounts, or on only some nodes", () => {
  const channel = { name: "mail", nodes: ["rabbit"], ownerNodes: ["rabbit"] };
  expect(ownerMailFindings(channel, true)).toEqual([]);
  expect(ownerMailFindings(channel, false)).toHaveLength(1);
  expect(ownerMailFindings({ ...channel, nodes: ["rabbit", "otter"] }, true)).toHaveLength(1);
});
