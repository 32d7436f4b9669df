import { createRequire } from "node:module";
import { endianness } from "node:os";

import type * as Koffi from "koffi";

import type { RawEndpoint } from "../../../config/connection-owner.ts";
import { orUndefined } from "../../../core/errors.ts";

/** Returns the user id of the open TCP socket with these ends, or undefined. */
export type SocketQuery = (local: RawEndpoint, remote: RawEndpoint) => number | undefined;

/** From sys/socket.h, linux/netlink.h and linux/sock_diag.h. */
const families = { four: 2, six: 10, netlink: 16 };
const nonBlockingDatagrams = 2 | 0o4000;
const closeOnExec = 0o200_0000;
const protocols = { sockDiag: 4, tcp: 6 };
const diagByFamily = 20;
const requestFlag = 1;
const listening = 10;

/** Offsets in a `nlmsghdr` that is followed by `inet_diag_req_v2`, or by `inet_diag_msg`. */
const header = { type: 4, flags: 6, sequence: 8 };
const request = { family: 16, protocol: 17, ports: 24, addresses: 28, cookie: 64, end: 72 };
const reply = { state: 17, userId: 80, inode: 84, end: 88 };

/**
 * Asks the kernel about one socket, however many there are: sock_diag(7). It answers during `send`.
 * The netlink socket stays open, because opening one costs as much as a query.
 * @throws if koffi does not load
 */
export function loadSocketQuery(): SocketQuery | undefined {
  if (endianness() !== "LE") return undefined;
  const library = loadKoffi().load(null);
  const socket = library.func("int socket(int family, int type, int protocol)");
  const send = library.func("long send(int fd, void *bytes, size_t length, int flags)");
  const receive = library.func("long recv(int fd, void *bytes, size_t length, int flags)");
  const file = socket(families.netlink, nonBlockingDatagrams | closeOnExec, protocols.sockDiag);
  if (file < 0) return undefined;
  const question = Buffer.alloc(request.end);
  const answer = Buffer.alloc(reply.end);
  let sequence = 0;
  return (local, remote) => {
    sequence = (sequence + 1) >>> 0;
    encode(question, local, remote);
    question.writeUInt32LE(sequence, header.sequence);
    const isAnswered =
      send(file, question, request.end, 0) === request.end &&
      receive(file, answer, reply.end, 0) === reply.end &&
      // An answer to an earlier question could name another user.
      answer.readUInt32LE(header.sequence) === sequence;
    return isAnswered ? userIdIn(answer) : undefined;
  };
}

/** The prebuilt addon takes half the memory without its wrapper, and a quarter of the time. */
function loadKoffi(): typeof Koffi {
  const load = createRequire(import.meta.url);
  const addon: unknown = orUndefined(() => load(`@koromix/koffi-linux-${process.arch}`));
  return (addon ?? load("koffi")) as typeof Koffi;
}

function encode(bytes: Buffer, local: RawEndpoint, remote: RawEndpoint): void {
  // A cookie of all ones matches any socket.
  bytes.fill(0).fill(0xff, request.cookie);
  bytes.writeUInt32LE(request.end);
  bytes.writeUInt16LE(diagByFamily, header.type);
  bytes.writeUInt16LE(requestFlag, header.flags);
  bytes[request.family] = local.address.length === 4 ? families.four : families.six;
  bytes[request.protocol] = protocols.tcp;
  for (const [index, { address, port }] of [local, remote].entries()) {
    bytes.writeUInt16BE(port, request.ports + 2 * index);
    address.copy(bytes, request.addresses + 16 * index);
  }
}

/**
 * Without such a connection, the kernel reports a listener on the port. A closed one has inode 0.
 */
function userIdIn(answer: Buffer): number | undefined {
  if (answer.readUInt16LE(header.type) !== diagByFamily) return undefined;
  const isOpen = answer[reply.state] !== listening && answer.readUInt32LE(reply.inode) !== 0;
  return isOpen ? answer.readUInt32LE(reply.userId) : undefined;
}
