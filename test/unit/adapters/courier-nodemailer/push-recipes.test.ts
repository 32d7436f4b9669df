import { readFileSync } from "node:fs";

import { expect, onTestFinished, test } from "vitest";

import { createCourier } from "../../../../src/adapters/courier-nodemailer/courier-nodemailer.ts";
import { parseChannels } from "../../../../src/contract/config/channels.ts";
import { webhookFormats } from "../../../../src/core/notify/channel.ts";
import { webhookBody } from "../../../../src/core/notify/chat.ts";
import { testMessage, withLink } from "../../../../src/core/notify/message.ts";
import { startHttpReceiver } from "../../../support/receivers.ts";

const manual = readFileSync(new URL("../../../../docs/notifications.md", import.meta.url), "utf8");
const courier = createCourier({ clock: { now: Date.now } });
const title = "Photos failed: exit code 3";
const log = `${"copying\n".repeat(900)}disk full\n`;
const message = withLink(
  { id: "msg_1", event: "failure", at: "", title, task: "0e4f", log },
  "http://rabbit.local",
);
const url = "http://rabbit.local/ui/tasks/0e4f";

function refuse(_key: string, sentence: string): never {
  throw new Error(sentence);
}

const channelOf = (fields) =>
  parseChannels({ phone: { kind: "webhook", ...fields } }, { refuse }).phone;

test.for([
  ["telegram", 4_096, { chat_id: "CHAT" }],
  ["gotify", 4_000, { title, extras: { "client::notification": { click: { url } } } }],
  ["pushover", 1_024, { title, url, token: "TOKEN", user: "USER" }],
])("the recipe for %s leads with the error, and hides its token", async ([format, max, fields]) => {
  const statuses = [200, 401];
  const server = await startHttpReceiver((path, response) =>
    response.writeHead(statuses.shift()).end(path),
  );
  onTestFinished(server.close);
  const [, path] = new RegExp(`format = "${format as string}"\nurl = "https://[^/]+(.+)"`).exec(
    manual,
  );
  const channel = channelOf({ format, url: server.url + path, default: true });
  expect(channel.isDefault).toBe(true);
  await courier.send(channel, message);
  const body = JSON.parse(server.requests[0].body);
  expect(body).toMatchObject(fields);
  const text = body.text ?? body.message;
  expect(text).toMatch(/^(?:Photos.*\n\n)?disk full\n/);
  expect(text.length).toBeLessThanOrEqual(max);
  await expect(courier.send(channel, message)).rejects.toThrow(/^(?!.*TOKEN).*401/);
});

test("a URL without its recipient is refused, and not quoted", () => {
  expect(() => channelOf({ format: "telegram", url: "http://127.0.0.1/botTOKEN" })).toThrow(
    /^(?!.*TOKEN).*chat_id/,
  );
});

test.for(webhookFormats)("a shortened message in the format %s keeps its link", (format) => {
  expect(webhookBody(format, message)).toContain(url);
});

test("a test message starts with a plain sentence", () => {
  expect(webhookBody("ntfy", testMessage("msg_1", 0, "phone", "rabbit"))).toMatch(
    /^This channel works/,
  );
});
