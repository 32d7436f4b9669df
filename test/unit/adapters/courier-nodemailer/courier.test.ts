import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { Webhook } from "standardwebhooks";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";

import { createCourier } from "../../../../src/adapters/courier-nodemailer/courier-nodemailer.ts";
import { proxyFor } from "../../../../src/client/proxy.ts";
import { testMessage } from "../../../../src/core/notify/message.ts";
import { makeCertificate } from "../../../support/certificate.ts";
import { needs } from "../../../support/needs.ts";
import { startHttpReceiver, startMailReceiver } from "../../../support/receivers.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

const clock = { now: Date.now };
const courier = createCourier({ clock });
const impatient = createCourier({ clock }, 100);
const message = { id: "msg_1", event: "failure", at: "2027-01-05T10:00:00.000Z", title: "größe ✗" };

describe("a webhook", () => {
  async function receiver(respond?, tls?) {
    const started = await startHttpReceiver(respond, tls);
    onTestFinished(started.close);
    return {
      ...started,
      channel: { kind: "webhook", url: `${started.url}/T0KEN`, format: "json" },
    };
  }

  test("is signed as Standard Webhooks", async () => {
    const { channel, requests } = await receiver();
    const secret = randomBytes(32).toString("base64");
    await courier.send({ ...channel, secret }, message);
    const [{ body, headers }] = requests;
    expect(new Webhook(`whsec_${secret}`).verify(body, headers)).toEqual(message);
    expect(() => new Webhook(secret).verify(body.replace("failure", "success"), headers)).toThrow(
      "signature",
    );
  });

  test.each([302, 404, 500])(
    "fails on %i, follows no redirect and hides its URL",
    async (status) => {
      const { channel, requests } = await receiver((path, response) =>
        response.writeHead(status, { location: "/other" }).end(path),
      );
      const error = await courier.send(channel, message).catch((thrown) => thrown);
      expect(error.message).toContain(String(status));
      expect(error.message).not.toContain("T0KEN");
      expect(requests).toHaveLength(1);
    },
  );

  test.each([
    [429, "120", { isLasting: false, retryAfterMs: 120_000 }],
    [503, "Thu, 01 Jan 2099 00:00:00 GMT", { retryAfterMs: 3_600_000 }],
    [503, "soon", { retryAfterMs: 0 }],
    [410, "", { isLasting: true }],
  ])("passes on what %i with Retry-After %j asks for", async (status, after, terms) => {
    const { channel } = await receiver((_path, response) =>
      response.writeHead(status, { "retry-after": after }).end(),
    );
    await expect(courier.send(channel, message)).rejects.toMatchObject({ terms });
  });

  test("has the channel's headers, and a heartbeat has no body", async () => {
    const { channel, requests } = await receiver();
    const headers = { authorization: "Bearer x" };
    await courier.send({ ...channel, headers }, message);
    await courier.send({ kind: "heartbeat", url: channel.url, headers }, message);
    expect(requests).toMatchObject([{ headers }, { headers, body: "" }]);
  });

  test.each(["webhook", "heartbeat"])("as a %s, trusts its ca, or asks for one", async (kind) => {
    const certificate = makeCertificate(await tempDirectory());
    const channel = { ...(await receiver(undefined, certificate)).channel, kind };
    await courier.send({ ...channel, ca: certificate.pem }, message);
    await expect(courier.send(channel, message)).rejects.toThrow("set ca");
    await expect(courier.send({ ...channel, ca: "other" }, message)).rejects.toThrow(
      "channel's ca",
    );
  });

  test.each([
    ["OK (not found)", /no check/],
    ["OK (rate limited)\n", /too many/],
    ["OK", /^delivered$/],
    ["OK (not found) \u001B[2J", /^delivered$/],
  ])("reads %j from a monitor as %s", async (body, outcome) => {
    const { url } = await receiver((_path, response) => response.end(body));
    const sent = courier.send({ kind: "heartbeat", url }, message);
    expect(await sent.then(() => "delivered", String)).toMatch(outcome);
  });

  test("goes through the proxy that the variables name", async () => {
    const { url: proxy, requests } = await receiver();
    const proxied = createCourier({
      clock,
      proxyFor: (url) => proxyFor(url, { http_proxy: proxy }),
    });
    await proxied.send(
      { kind: "webhook", url: "http://chat.invalid/T0KEN", format: "json" },
      message,
    );
    expect(requests).toMatchObject([{ path: "http://chat.invalid/T0KEN" }]);
  });

  /** Each stand-in returns the text that its server would show, or false if it would refuse. */
  const servers = {
    slack: ({ text }) => text.length <= 2_000 && !/<|@here/.test(text) && text,
    discord: ({ content, allowed_mentions: { parse } }) =>
      content.length <= 2_000 && parse.length === 0 && content,
    "google-chat": ({ text, ...unknown }) =>
      Object.keys(unknown).length === 0 &&
      Buffer.byteLength(text) <= 4_096 &&
      !text.includes("<users") &&
      text,
    teams: ({ attachments: [{ content }] }, body) =>
      Buffer.byteLength(body) <= 28_000 &&
      content.type === "AdaptiveCard" &&
      content.body.map(({ inlines }) => inlines[0].text).join("\n"),
    ntfy: (_json, body, { title }) =>
      Buffer.byteLength(body) <= 4_096 &&
      Buffer.from(title.split("?")[3], "base64").toString() + body,
  };

  test.each(Object.keys(servers))(
    "in the format %s fits its server, with the log's end",
    async (format) => {
      const { channel, requests } = await receiver();
      const logs = ["", "1\n", "<users/all> @here ``` &", "ü✗😀", '"\\'].map(
        (part) => `${part.repeat(9_000)}\nthe end`,
      );
      const crowded = "&".repeat(200);
      const full = [
        ...logs.map((log) => ({ ...message, log })),
        { ...message, title: message.title + crowded, reason: crowded, command: crowded.repeat(5) },
        testMessage("msg_1", 0, "größe ✗", "rabbit"),
      ];
      for (const one of full) await courier.send({ ...channel, format }, one);
      const shown = requests.map(({ body, headers }) =>
        servers[format](format === "ntfy" ? {} : JSON.parse(body), body, headers),
      );
      expect(shown).toEqual(
        full.map((_, index) =>
          expect.stringMatching(index < logs.length ? /größe ✗.*the end/s : /größe ✗/),
        ),
      );
      expect(
        shown.filter(
          (text) => text.split("```").length > 3 && format !== "teams" && format !== "ntfy",
        ),
      ).toEqual([]);
      expect(shown.at(-1).length).toBeGreaterThan(1_900);
    },
  );

  test("does not wait for an endless response, or for a silent receiver", async () => {
    const endless = await receiver((_path, response) => response.write("more"));
    await expect(courier.send(endless.channel, message)).resolves.toBeUndefined();
    const silent = await receiver(() => undefined);
    await expect(impatient.send(silent.channel, message)).rejects.toThrow("no response");
  });
});

describe("mail", () => {
  needs("openssl");
  let directory;
  let certificate;
  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), "blanket-mail-"));
    certificate = makeCertificate(directory);
  });
  afterAll(() => rmSync(directory, { recursive: true }));

  async function receiver(options?) {
    const started = await startMailReceiver(certificate, options);
    onTestFinished(started.close);
    const channel = {
      kind: "mail",
      host: "127.0.0.1",
      port: started.port,
      tls: "starttls",
      ca: certificate.pem,
      login: { user: "blanket", password: "hunter2" },
      from: "blanket@example.org",
      to: ["ops@example.org"],
    };
    return { ...started, channel };
  }

  test.each(["starttls", "implicit"])("is sent over %s, and text adds no header", async (tls) => {
    const { channel, mails } = await receiver({ secure: tls === "implicit" });
    const title = "x\r\nBcc: other@example.org =?utf-8?q?a?=";
    await courier.send({ ...channel, tls }, { ...message, title, log: "a\n.\nthe end" });
    expect(mails).toMatchObject([{ secure: true, user: "blanket", to: ["ops@example.org"] }]);
    const [headers] = mails[0].raw.split("\r\n\r\n");
    expect(headers).toContain("Message-ID: <msg_1@");
    expect(headers).not.toMatch(/^Bcc|=\?utf-8\?q\?a/m);
    expect(mails[0].raw).toContain("the end");
  });

  test.each([
    ["without STARTTLS", { disabledCommands: ["STARTTLS"] }, {}, /STARTTLS/],
    ["with an untrusted certificate", {}, { ca: undefined }, /certificate/],
    ["with one on implicit TLS", { secure: true }, { ca: undefined, tls: "implicit" }, /set ca/],
  ])("sends no password to a server %s", async (_name, options, settings, reason) => {
    const { channel, logins } = await receiver(options);
    await expect(courier.send({ ...channel, ...settings }, message)).rejects.toThrow(reason);
    expect(logins).toEqual([]);
  });

  test.each([
    [["Ops <ops@example.org>", "Gone <nobody@Bücher.example>"], 1, true],
    [["nobody@example.org"], 0, false],
    [["ops@example.org", "nobody@example.org", "full@example.org"], 1, false],
  ])(
    "to %j says who has accepted it, and whether the rest ever will",
    async (to, count, isFinal) => {
      const { channel, mails } = await receiver();
      await expect(courier.send({ ...channel, to }, message)).rejects.toMatchObject({
        message: expect.stringContaining(`${to.length - count} of ${to.length}`),
        terms: { accepted: to.slice(0, count), isFinal },
      });
      expect(mails).toHaveLength(count);
    },
  );

  const refuse =
    (responseCode: number) =>
    (...args) =>
      args.at(-1)(Object.assign(new Error("no"), { responseCode }));
  const afterData = (code: number) => (stream, _session, done) =>
    stream.resume().on("end", () => refuse(code)(done));

  test.each([
    ["535 for the login", { onAuth: refuse(535) }, { isLasting: true, isAboutMail: false }],
    ["553 for the sender", { onMailFrom: refuse(553) }, { isLasting: true, isAboutMail: false }],
    ["554 for all recipients", { onRcptTo: refuse(554) }, { isLasting: true, isAboutMail: true }],
    ["554 for the content", { onData: afterData(554) }, { isLasting: true, isAboutMail: true }],
    ["421 as a greeting", { onConnect: refuse(421) }, { isLasting: false, isAboutMail: false }],
  ])("says what %s means", async (_name, options, terms) => {
    const { channel } = await receiver(options);
    await expect(courier.send(channel, message)).rejects.toMatchObject({ terms });
  });

  test("greets with a name that has a domain, or with its helo", async () => {
    const names = [];
    const onMailFrom = (_address, { hostNameAppearsAs }, done) => {
      names.push(hostNameAppearsAs);
      done();
    };
    const { channel } = await receiver({ onMailFrom });
    await courier.send(channel, message);
    await courier.send({ ...channel, helo: "out.example.org" }, message);
    expect(names).toEqual([expect.stringMatching(/^[\w-]+\.[\w.-]+$/), "out.example.org"]);
  });

  test("has more time for its confirmation than for the rest", async () => {
    const onData = (stream, _session, done) =>
      stream.resume().on("end", () => setTimeout(() => done(), 3_100));
    const { channel } = await receiver({ onData });
    await expect(createCourier({ clock }, 3_000).send(channel, message)).resolves.toBeUndefined();
  });

  test("says what to set for a local server with a self-signed certificate", async () => {
    const { channel } = await receiver();
    const local = { ...channel, tls: "auto", ca: undefined, login: undefined };
    await expect(courier.send(local, message)).rejects.toThrow(/set ca.*tls = "none"/);
  });

  test("hides a password that the server quotes", async () => {
    const { channel } = await receiver();
    const login = { user: "blanket", password: "hunter3" };
    await expect(courier.send({ ...channel, login }, message)).rejects.toThrow("*** is wrong");
  });

  test("does not wait for a silent server", async () => {
    const { channel } = await receiver({ onConnect: () => undefined });
    await expect(impatient.send(channel, message)).rejects.toThrow("no response");
  });
});
