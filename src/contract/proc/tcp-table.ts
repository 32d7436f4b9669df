// The tables /proc/net/tcp and tcp6: proc_net(5).

export interface TcpSocket {
  /** In hex, as 32-bit words in the machine's byte order. */
  readonly address: string;
  readonly port: number;
  readonly userId: number;
  /** 0 once its process has closed it, and then `userId` may be 0 too. */
  readonly inode: number;
}

/** Number, both ends, state, queues, timer, retransmissions, user id, timeouts, inode. */
const row = /^ *\d+: ([\dA-F]+):([\dA-F]{4}) (?:\S+ +){5}(\d+) +\d+ +(\d+) /;

export function listeningSockets(table: string): readonly TcpSocket[] {
  // No remote port, and the state LISTEN.
  return rowsWith(table, ":0000 0A ");
}

/** Takes both ends as the table spells them. */
export function socketsBetween(table: string, local: string, remote: string): readonly TcpSocket[] {
  return rowsWith(table, `: ${local} ${remote} `);
}

/** Parses only the rows that match, because a busy machine has tens of thousands. */
function rowsWith(table: string, text: string): readonly TcpSocket[] {
  const sockets: TcpSocket[] = [];
  for (let at = table.indexOf(text); at >= 0; at = table.indexOf(text, at + 1)) {
    const line = table.slice(table.lastIndexOf("\n", at) + 1, table.indexOf("\n", at));
    const [, address, hex = "", userId, inode] = row.exec(line) ?? [];
    if (address === undefined) continue;
    const port = Number.parseInt(hex, 16);
    sockets.push({ address, port, userId: Number(userId), inode: Number(inode) });
  }
  return sockets;
}
