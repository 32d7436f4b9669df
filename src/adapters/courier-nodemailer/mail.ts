import { once } from "node:events";
import { Socket } from "node:net";

import { createTransport } from "nodemailer";

import type { MailChannel } from "../../core/notify/channel.ts";
import { messageText } from "../../core/notify/formats.ts";
import type { Message } from "../../core/notify/message.ts";

export async function sendMail(
  channel: MailChannel,
  message: Message,
  signal: AbortSignal,
): Promise<void> {
  // Nodemailer's timeouts are for single steps. With the socket, the whole try can be ended.
  const socket = new Socket().unref();
  const timeout = once(signal, "abort").then(() => "timeout" as const);
  try {
    const sent = await Promise.race([submit(channel, message, socket), timeout]);
    if (sent === "timeout") throw new Error("timeout");
    // Nodemailer reports success if the server accepts any one recipient.
    const [refusal] = sent.rejectedErrors ?? [];
    if (sent.rejected.length > 0) {
      const count = `${sent.rejected.length} of ${channel.to.length} recipients`;
      throw new Error(`the server refused ${count}: ${refusal?.response ?? "no reason given"}`);
    }
  } catch (error) {
    // oxlint-disable-next-line preserve-caught-error -- The cause may contain the password.
    throw new Error(describe(channel, error as NodeJS.ErrnoException));
  } finally {
    socket.destroy();
  }
}

function submit(channel: MailChannel, message: Message, socket: Socket) {
  const { host, port, tls, ca, login, from, to } = channel;
  const transport = createTransport({
    socket,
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
  return transport.sendMail({
    from,
    to: [...to],
    // A mail client would decode `=?` as the start of an encoded word, which can hide line breaks.
    subject: `[blanket] ${message.title.replaceAll("=?", "= ?")}`,
    text: `${message.title}\n\n${messageText(message)}`,
    messageId: `<${message.id}@blanket.invalid>`,
    headers: { "Auto-Submitted": "auto-generated", "X-Blanket-Event": message.event },
  });
}

/** A server may quote the credentials, plain or in base64, in its response. */
function describe({ login }: MailChannel, error: NodeJS.ErrnoException): string {
  if (error.syscall !== undefined) {
    return `the connection failed: ${/\bE[A-Z_]{3,}\b/.exec(error.message)?.[0] ?? error.code}`;
  }
  if (login === undefined) return error.message;
  const { user, password } = login;
  const encoded = [`\0${user}\0${password}`, password].map((text) =>
    Buffer.from(text).toString("base64"),
  );
  return [...encoded, password].reduce(
    (text, secret) => text.replaceAll(secret, "***"),
    error.message,
  );
}
