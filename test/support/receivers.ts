import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type ServerResponse } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { text } from "node:stream/consumers";
import { callbackify } from "node:util";

import { SMTPServer } from "smtp-server";

import type { Certificate } from "./certificate.ts";

/** An HTTP server on loopback that records every request. With a certificate, it serves HTTPS. */
export async function startHttpReceiver(
  respond = (_path: string, response: ServerResponse) => void response.end(),
  tls?: Certificate,
) {
  const requests = [];
  const server = tls
    ? createTlsServer({ cert: tls.pem, key: readFileSync(tls.key) })
    : createServer();
  server.on("request", (request, response) => {
    void text(request).then((body) => {
      requests.push({ path: request.url, headers: request.headers, body });
      return respond(request.url, response);
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    url: `${tls ? "https" : "http"}://127.0.0.1:${server.address().port}`,
    requests,
    close() {
      server.closeAllConnections();
      server.close();
    },
  };
}

/**
 * An SMTP server on loopback that accepts the password `hunter2`, even without TLS, and refuses
 * recipients named `nobody` for good and `full` for now. Like a careless server, it quotes a wrong
 * password.
 */
export async function startMailReceiver({ certificate, key }: Certificate, options = {}) {
  const mails = [];
  const logins = [];
  const server = new SMTPServer({
    cert: readFileSync(certificate),
    key: readFileSync(key),
    authOptional: true,
    allowInsecureAuth: true,
    disableReverseLookup: true,
    closeTimeout: 1,
    onAuth({ username, password }, { secure }, done) {
      logins.push({ username, secure });
      if (password === "hunter2") done(null, { user: username });
      else done(new Error(`${password} is wrong`));
    },
    onRcptTo({ address }, _session, done) {
      if (address.startsWith("full@"))
        done(Object.assign(new Error("full"), { responseCode: 452 }));
      else done(address.startsWith("nobody@") ? new Error("no such user") : undefined);
    },
    onData(stream, { secure, user, envelope }, done) {
      const to = envelope.rcptTo.map(({ address }) => address);
      const keep = async () => void mails.push({ raw: await text(stream), secure, user, to });
      callbackify(keep)(done);
    },
    ...options,
  });
  // A client that distrusts the certificate resets the connection.
  server.on("error", () => undefined);
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { port: server.server.address().port, mails, logins, close: () => server.close() };
}
