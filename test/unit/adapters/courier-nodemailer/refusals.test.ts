import { expect, onTestFinished, test } from "vitest";

import { createCourier } from "../../../../src/adapters/courier-nodemailer/courier-nodemailer.ts";
import { startHttpReceiver } from "../../../support/receivers.ts";

const courier = createCourier({ clock: { now: Date.now } });
const message = { id: "msg_1", event: "failure", at: "", title: "failed" };

/** What the courier throws for this response. */
async function refusal(status: number, body, { headers = {}, path = "/T0KEN", ...fields } = {}) {
  const { url, close } = await startHttpReceiver((_path, response) =>
    response.writeHead(status, headers).end(typeof body === "string" ? body : JSON.stringify(body)),
  );
  onTestFinished(close);
  const channel = { kind: "webhook", format: "json", url: url + path, headers: fields.sent };
  return courier.send(channel, message).catch((error) => error);
}

test.for([
  [[301, 400, 401, 403, 404, 410, 413], true],
  [[408, 429, 500, 503], false],
] as const)("waiting cannot cure %j: %s", async ([statuses, isLasting]) => {
  for (const status of statuses)
    expect((await refusal(status, "")).terms).toEqual({ isLasting, retryAfterMs: 0 });
});

test.for([
  ["Telegram", { ok: false, description: "Bad Request: chat not found" }, "chat not found"],
  ["Pushover", { user: "invalid", errors: ["bad user", "bad sound"] }, "bad user; bad sound"],
  ["Gotify", { error: "Unauthorized", errorDescription: "no valid token" }, "no valid token"],
  ["ntfy", { code: 42_909, error: "too many auth failures" }, "too many auth failures"],
  ["Discord", { message: "Unknown Webhook", code: 10_015 }, "Unknown Webhook"],
  ["Google Chat", { error: { code: 400, message: "API key not valid" } }, "API key not valid"],
  ["Slack", "channel_is_archived\n", "channel_is_archived"],
  ["a proxy", "<html>Bad</html>", "suits this server"],
  ["a flood", "x".repeat(100_000), "suits this server"],
  ["a long text", "word ".repeat(900), "…"],
  ["a terminal's enemy", { error: "a\u001B[2J\u202Eb\r\nc" }, ": ab c"],
] as const)("the reason of %s is shown", async ([, body, end]) => {
  const { message: shown } = await refusal(400, body);
  expect(shown.slice(-end.length)).toBe(end);
  expect(shown.length).toBeLessThanOrEqual(200);
});

test.for([
  ["/bot123456:MARK-1/sendMessage", {}, "123456:MARK-1, or MARK-1"],
  ["/hook?token=MARK%2F2&user=MARK", {}, "MARK/2 MARK%2F2 of MARK"],
  ["/MARK33", {}, `${"x".repeat(135)} MARK33`],
  ["/MARK44", {}, "MA\u001B[1mRK\u200B44"],
  ["/", { authorization: "Bearer tk_MARK5" }, "tk_MARK5"],
  ["/", { authorization: `Basic ${btoa("ada:MARK66")}` }, `MARK66 ${btoa("ada:MARK66")}`],
] as const)("a reason quotes no secret of %s with %j", async ([path, sent, error]) => {
  const { message: shown } = await refusal(401, { error }, { path, sent });
  expect(shown).toContain("***");
  expect(shown).not.toMatch(/MA|YWRh/);
});

test("a monitor that has no such check refuses, although its status is 200", async () => {
  expect((await refusal(200, "OK (not found)")).terms).toEqual({ isLasting: true });
});

const resetAfter = "x-ratelimit-reset-after";

test.for([
  ["Discord", { "retry-after": "1201", [resetAfter]: "1.2" }, { retry_after: 1.2 }, 1_200],
  [
    "its limit for a chat",
    { "retry-after": "43500", [resetAfter]: "2" },
    { retry_after: 43.5 },
    43_500,
  ],
  ["its older body", { "retry-after": "1200", [resetAfter]: "2" }, { retry_after: 1_200 }, 2_000],
  ["the proxy before it", { "retry-after": "600" }, "<html>", 600_000],
  ["Telegram", {}, { parameters: { retry_after: 7 } }, 7_000],
] as const)("the wait of %s is read in its unit", async ([, headers, body, retryAfterMs]) => {
  expect((await refusal(429, body, { headers })).terms).toEqual({ isLasting: false, retryAfterMs });
});

test("a refusal whose body never ends is still a refusal", async () => {
  const { url, close } = await startHttpReceiver((path, response) =>
    response.writeHead(401).write(path.slice(0, -1)),
  );
  onTestFinished(close);
  await expect(
    courier.send({ kind: "heartbeat", url: `${url}/T0KEN1` }, message),
  ).rejects.toMatchObject({
    message: expect.stringMatching(/401 Unauthorized$/),
    terms: { isLasting: true },
  });
});
