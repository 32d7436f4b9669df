import { connect } from "node:net";

/**
 * - `refused`: the machine answers, and no process listens there
 * - `open`: somebody listens, or nothing is known
 * - `silent`: nothing came back in time
 */
export type Knocked = "refused" | "open" | "silent";

const timeoutMs = 2_000;

/**
 * Whether anybody listens at any of these addresses of one node. A TCP connection is enough to see
 * that, and costs a hundredth of a dial.
 */
export async function knock(addresses: readonly string[]): Promise<Knocked> {
  const answers = await Promise.all(addresses.map(knockAt));
  if (answers.length === 0 || answers.includes("open")) return "open";
  return answers.includes("silent") ? "silent" : "refused";
}

function knockAt(address: string): Promise<Knocked> {
  const [, , host = "", , port] = address.split("/");
  return new Promise((resolve) => {
    const socket = connect({ host, port: Number(port), timeout: timeoutMs }).unref();
    const answer = (knocked: Knocked) => {
      socket.destroy();
      resolve(knocked);
    };
    socket.once("connect", () => answer("open"));
    socket.once("timeout", () => answer("silent"));
    socket.on("error", (error) => answer(meaningOf("code" in error ? error.code : "")));
  });
}

function meaningOf(code: unknown): Knocked {
  if (code === "ECONNREFUSED") return "refused";
  // The system had taken the connection for a process that has ended since.
  return code === "ECONNRESET" ? "open" : "silent";
}
