import { Type, type Static } from "typebox";

import { adviseOnDuration, parseDuration } from "../../core/duration.ts";
import { isTable } from "../../core/input/is-table.ts";
import { hasControlCharacter } from "../../core/input/text.ts";
import { limits } from "../../core/limits.ts";
import { isGreetingName, isOwnerTemplate, ownerPlaceholder } from "../../core/notify/addresses.ts";
import {
  type Alerting,
  bareAddress,
  type ChannelConfig,
  type Endpoint,
  type MailChannel,
  recipientParameters,
  type WebhookChannel,
  webhookFormats,
} from "../../core/notify/channel.ts";
import { describeBadChannelName, isChannelName } from "../../core/spec/notify-rule.ts";
import { isTypeName } from "../../core/spec/type-name.ts";
import { checked, described, type TableReader } from "./checked-table.ts";

// The `[channels.NAME]` tables. No error quotes a URL, a secret or a password.

const closed = { additionalProperties: false } as const;
const text = Type.String({ minLength: 1 });
const kind = Type.Enum(["webhook", "mail", "task", "heartbeat"]);
const endpoint = {
  url: text,
  headers: Type.Optional(Type.Record(Type.String(), Type.String())),
  ca: Type.Optional(text),
};
const alerting = {
  default: Type.Optional(Type.Boolean()),
  fold: Type.Optional(Type.Boolean()),
  remind: Type.Optional(Type.Unsafe<number | string>({ type: ["number", "string"] })),
};
const remindDefault = "4h";

const webhook = Type.Object(
  {
    kind,
    ...endpoint,
    ...alerting,
    secret: Type.Optional(text),
    format: Type.Optional(Type.Enum([...webhookFormats])),
  },
  closed,
);
const mail = Type.Object(
  {
    kind,
    ...alerting,
    host: text,
    port: Type.Optional(Type.Integer({ minimum: 1, maximum: 65_535 })),
    tls: Type.Optional(Type.Enum(["auto", "starttls", "implicit", "none"])),
    ca: Type.Optional(text),
    user: Type.Optional(text),
    password: Type.Optional(text),
    helo: Type.Optional(text),
    from: text,
    to: Type.Array(text, { minItems: 1 }),
  },
  closed,
);
const task = Type.Object({ kind, ...alerting, type: text }, closed);
const heartbeat = Type.Object({ kind, ...endpoint }, closed);

const descriptions = {
  kind: "How the channel delivers its messages.",
  url: "The address to call.",
  headers: "Further HTTP headers, by name.",
  default: "Send it the trouble of every schedule that names no channels. Default: false.",
  fold: "Fold repeated failures into reminders. Default: false.",
  remind: `The time between the reminders of folded failures. Default: ${remindDefault}.`,
  secret: "The key that signs each request.",
  format: "The form of the body, for the service that gets it. Default: json.",
  host: "The SMTP server.",
  port: "Default: 25, or 587 with a password, or 465 with implicit TLS.",
  tls: "How the connection is encrypted.",
  ca: "A PEM file with the only CA certificates to trust. Default: those of the machine.",
  user: "The user name for the SMTP server.",
  password: "The password for the SMTP server.",
  helo: "The name with which the node greets the SMTP server. Default: the host name, with the domain of from if it has none.",
  from: "The sender's address.",
  to: "The recipients' addresses. One can have {owner}, for the account of the task's owner.",
  type: "The task type to submit for each message.",
};

export const channelSchemas = {
  webhook: described(webhook, descriptions),
  mail: described(mail, descriptions),
  task: described(task, descriptions),
  heartbeat: described(heartbeat, descriptions),
} satisfies Record<Static<typeof kind>, unknown>;

export interface ChannelReader extends TableReader {
  /** The text of the file that a key names. */
  readFile(key: string, path: string): string;
}

export function parseChannels(
  tables: Readonly<Record<string, unknown>>,
  reader: ChannelReader,
): Readonly<Record<string, ChannelConfig>> {
  if (Object.keys(tables).length > limits.nodeChannelsMax) {
    reader.refuse(
      "channels",
      `a node can have at most ${limits.nodeChannelsMax} channels; remove some.`,
    );
  }
  const channels = Object.entries(tables).map(([name, table]) => {
    const path = `channels.${name}`;
    if (!isChannelName(name)) reader.refuse(path, describeBadChannelName(name));
    if (!isTable(table))
      return reader.refuse(path, `${path} must be a table; write [channels.NAME] above its keys.`);
    const within: ChannelReader = {
      refuse: (key, sentence) => reader.refuse(`${path}.${key}`, `in [${path}], ${sentence}`),
      readFile: (key, file) => reader.readFile(`${path}.${key}`, file),
    };
    return [name, parseChannel(table, within)] as const;
  });
  return Object.fromEntries(channels);
}

function parseChannel(
  table: Readonly<Record<string, unknown>>,
  reader: ChannelReader,
): ChannelConfig {
  refuseStrayPlaceholder(table, reader);
  const head = "kind" in table ? { kind: table["kind"] } : {};
  switch (checked(Type.Object({ kind }), head, reader).kind) {
    case "webhook":
      return readWebhook(checked(webhook, table, reader), reader);
    case "mail":
      return readMail(checked(mail, table, reader), reader);
    case "heartbeat":
      return { kind: "heartbeat", ...readEndpoint(checked(heartbeat, table, reader), reader) };
    case "task": {
      const { type, ...given } = checked(task, table, reader);
      if (!isTypeName(type)) reader.refuse("type", "type must be the name of a task type.");
      return { kind: "task", type, ...readAlerting(given, reader) };
    }
  }
}

function refuseStrayPlaceholder(
  table: Readonly<Record<string, unknown>>,
  reader: ChannelReader,
): void {
  for (const [key, value] of Object.entries(table)) {
    if (key === "to" || key === "password") continue;
    const values = isTable(value) ? Object.values(value) : [value];
    if (values.some((one) => typeof one === "string" && one.includes(ownerPlaceholder)))
      reader.refuse(
        key,
        `{owner} works only in the key to of a mail channel; remove it from ${key}.`,
      );
  }
}

function readAlerting(
  given: Pick<Static<typeof task>, keyof typeof alerting>,
  reader: ChannelReader,
): Alerting {
  return { ...readFolding(given, reader), ...(given.default === true && { isDefault: true }) };
}

function readFolding(
  { fold, remind }: Pick<Static<typeof task>, "fold" | "remind">,
  reader: ChannelReader,
): Alerting {
  if (fold !== true) {
    return remind === undefined ? {} : reader.refuse("remind", "remind needs fold = true.");
  }
  const remindMs = parseDuration(remind ?? remindDefault);
  if (remindMs !== undefined && remindMs > 0) return { remindMs };
  const advice = remindMs === 0 ? "it must be longer than 0" : adviseOnDuration(remind ?? "");
  return reader.refuse("remind", `remind is not a valid duration: ${advice}.`);
}

function readEndpoint(
  given: Omit<Static<typeof heartbeat>, "kind">,
  reader: ChannelReader,
): Endpoint {
  const url = URL.parse(given.url.trim());
  if (url === null || !["http:", "https:"].includes(url.protocol)) {
    return reader.refuse("url", "url must be a URL that starts with https:// or http://.");
  }
  if (given.ca !== undefined && url.protocol === "http:")
    reader.refuse("ca", "ca needs a url that starts with https://; change the url, or remove ca.");
  const headers = Object.entries(given.headers ?? {}).map(([name, value]) => {
    if (!/^[\w!#$%&'*+.^`|~-]+$/.test(name))
      reader.refuse("headers", 'a header name is invalid; write headers = { NAME = "VALUE" }.');
    if (/^(?:host|connection|content-length|transfer-encoding|webhook-.*)$/i.test(name))
      reader.refuse("headers", `the header ${name} is set by Blanket; remove it.`);
    if (!/^[\t -~]*$/.test(value.trim()))
      reader.refuse("headers", `the header ${name} must be one line of ASCII text.`);
    return [name.toLowerCase(), value.trim()] as const;
  });
  return {
    url: url.href,
    ...(headers.length > 0 && { headers: Object.fromEntries(headers) }),
    ...(given.ca && { ca: reader.readFile("ca", given.ca) }),
  };
}

function readWebhook(given: Static<typeof webhook>, reader: ChannelReader): WebhookChannel {
  const { format = "json" } = given;
  const channel = {
    kind: "webhook",
    ...readEndpoint(given, reader),
    ...readAlerting(given, reader),
    format,
  } as const;
  for (const name of recipientParameters[format] ?? []) {
    if (!URL.parse(channel.url)?.searchParams.get(name))
      reader.refuse("url", `the format ${format} needs ${name}=VALUE in the query of url; add it.`);
  }
  const secret = given.secret?.trim().replace(/^whsec_/, "");
  if (secret === undefined) return channel;
  if (!/^[A-Za-z0-9+/]{2,}={0,2}$/.test(secret) || secret.replaceAll("=", "").length % 4 === 1) {
    reader.refuse(
      "secret",
      "secret must be base64, with or without whsec_ in front; create one with `openssl rand -base64 32`.",
    );
  }
  return { ...channel, secret };
}

function readMail(given: Static<typeof mail>, reader: ChannelReader): MailChannel {
  const { host, user, password, ca, helo, from, to } = given;
  if (!/^[\w.-]+$|^[\da-f]*:[\da-f]*:[\da-f:.]*$/i.test(host)) {
    reader.refuse(
      "host",
      "host must be a host name or an IP address; set the port with the key port.",
    );
  }
  if ((user === undefined) !== (password === undefined)) {
    reader.refuse(
      user === undefined ? "password" : "user",
      "user and password must be set together.",
    );
  }
  if (!isAddress(from)) reader.refuse("from", "from must be one mail address.");
  if (helo !== undefined && !isGreetingName(helo))
    reader.refuse("helo", "helo must be a host name, such as rabbit.example.org.");
  return {
    kind: "mail",
    ...readAlerting(given, reader),
    host,
    port: given.port ?? (given.tls === "implicit" ? 465 : user === undefined ? 25 : 587),
    tls: readTls(given, reader),
    ...(ca && { ca: reader.readFile("ca", ca) }),
    ...(user && password && { login: { user, password } }),
    ...(helo && { helo }),
    from,
    ...readRecipients(to, reader),
  };
}

function readRecipients(
  given: readonly string[],
  reader: ChannelReader,
): Pick<MailChannel, "to" | "toOwner"> {
  const [toOwner, second] = given.filter(isOwnerTemplate);
  const to = given.filter((address) => !isOwnerTemplate(address));
  if (
    to.some((address) => address.includes(ownerPlaceholder) || /[{}]/.test(bareAddress(address)))
  ) {
    reader.refuse(
      "to",
      'to has an unknown or misplaced placeholder; write "{owner}@DOMAIN" or "{owner}".',
    );
  }
  if (second !== undefined)
    reader.refuse("to", "only one address in to can have {owner}; remove the others.");
  if (!to.every(isAddress)) reader.refuse("to", "to must be a list of mail addresses.");
  return { to, ...(toOwner !== undefined && { toOwner }) };
}

function readTls(
  { tls = "auto", port, password }: Static<typeof mail>,
  reader: ChannelReader,
): MailChannel["tls"] {
  if (tls === "none" && password !== undefined) {
    reader.refuse(
      "tls",
      'a password is never sent without TLS; remove it, or remove tls = "none".',
    );
  }
  if (tls !== "auto") return tls;
  if (port === 465) return "implicit";
  return password === undefined ? "auto" : "starttls";
}

function isAddress(given: string): boolean {
  return !hasControlCharacter(given) && /^[^\s@<>,;]+@[^\s@<>,;]+$/.test(bareAddress(given));
}
