import { once } from "node:events";
import { Socket } from "node:net";
import { hostname } from "node:os";
import { domainToASCII } from "node:url";

import { createTransport } from "nodemailer";

import { greetingName } from "../../core/notify/addresses.ts";
import { bareAddress, type MailChannel } from "../../core/notify/channel.ts";
import { headline, mailText } from "../../core/notify/formats.ts";
import { receiverReason } from "../../core/notify/message-mask.ts";
import type { Message } from "../../core/notify/message.ts";
import { Refusal } from "../../ports/courier.ts";
import { certificateProblem } from "./certificate.ts";

/** Nodemailer's error for one recipient, or for the whole mail. */
interface SmtpError extends NodeJS.ErrnoException {
  readonly originalCode?: string | undefined;
  /** The SMTP command that failed. */
  readonly command?: string | undefined;
  readonly responseCode?: number | undefined;
  readonly response?: string | undefined;
  readonly rejectedErrors?: readonly SmtpError[] | undefined;
  readonly recipient?: string | undefined;
}

export async function sendMail(
  channel: MailChannel,
  message: Message,
  signal: AbortSignal,
  handedOver: () => void,
): Promise<void> {
  // Nodemailer's timeouts are for single steps. With the socket, the whole try can be ended.
  const socket = new Socket().unref();
  const timeout = once(signal, "abort").then(() => Promise.reject(new Error("timeout")));
  // It reports success if the server accepts any one recipient.
  const refusals = await Promise.race([submit(channel, message, socket, handedOver), timeout])
    .then(
      (sent): readonly SmtpError[] => sent.rejectedErrors ?? [],
      (error: SmtpError) => error.rejectedErrors ?? Promise.reject(failureOf(channel, error)),
    )
    .finally(() => socket.destroy());
  if (refusals.length === 0) return;
  const refused = new Set(refusals.map(({ recipient = "" }) => comparable(recipient)));
  const accepted = channel.to.filter((one) => !refused.has(comparable(one)));
  const temporary = refusals.find(({ responseCode = 0 }) => responseCode < 500);
  const count = `${refusals.length} of ${channel.to.length} recipients`;
  const reason = masked(channel, (temporary ?? refusals[0])?.response ?? "no reason given");
  throw new Refusal(`the server refused ${count}: ${reason}`, {
    // A server that refuses every recipient may be refusing to relay, which can be corrected.
    isFinal: !temporary && accepted.length > 0,
    isLasting: !temporary,
    isAboutMail: true,
    accepted,
  });
}

/** RFC 5321, 4.2.1: a client should not repeat a request that got a code from 500. */
function failureOf(channel: MailChannel, error: SmtpError): Error {
  const { responseCode, command } = error;
  if (responseCode === undefined) return new Error(describe(channel, error));
  return new Refusal(describe(channel, error), {
    isLasting: responseCode >= 500,
    isAboutMail: command === "DATA",
  });
}

/** Nodemailer sends a domain in Punycode. */
function comparable(address: string): string {
  return bareAddress(address)
    .toLowerCase()
    .replace(/[^@]*$/, (domain) => domainToASCII(domain));
}

function submit(channel: MailChannel, message: Message, socket: Socket, handedOver: () => void) {
  const { host, port, tls, ca, login, from, to, helo } = channel;
  const transport = createTransport({
    socket,
    name: helo ?? greetingName(hostname(), comparable(from).replace(/.*@/, "")),
    host,
    port,
    secure: tls === "implicit",
    requireTLS: tls === "starttls",
    ignoreTLS: tls === "none",
    ...(ca && { tls: { ca } }),
    ...(login && { auth: { user: login.user, pass: login.password } }),
    disableFileAccess: true,
    disableUrlAccess: true,
  });
  transport.use("stream", (mail, done) => {
    mail.message.processFunc((content) => content.once("end", handedOver));
    done();
  });
  return transport.sendMail({
    from,
    to: [...to],
    // A mail client would decode `=?` as the start of an encoded word, which can hide line breaks.
    subject: `[blanket] ${headline(message).replaceAll("=?", "= ?")}`,
    text: mailText(message),
    messageId: `<${message.id}@blanket.invalid>`,
    headers: { "Auto-Submitted": "auto-generated", "X-Blanket-Event": message.event },
  });
}

function describe(channel: MailChannel, error: SmtpError): string {
  if (error.syscall !== undefined) {
    return `the connection failed: ${/\bE[A-Z_]{3,}\b/.exec(error.message)?.[0] ?? error.code}`;
  }
  const problem = certificateProblem(error.originalCode, channel.ca);
  if (problem === undefined) return masked(channel, error.message);
  const plain = channel.login === undefined ? '; for a local server, you can set tls = "none"' : "";
  return problem + plain;
}

/** A server may quote the credentials, plain or in base64, in its response. */
function masked({ login }: MailChannel, response: string): string {
  if (login === undefined) return receiverReason(response, []);
  const { user, password } = login;
  const encoded = [`\0${user}\0${password}`, password].map((text) =>
    Buffer.from(text).toString("base64"),
  );
  const hidden = [...encoded, password].reduce(
    (text, secret) => text.replaceAll(secret, "***"),
    response,
  );
  return receiverReason(hidden, [password]);
}
