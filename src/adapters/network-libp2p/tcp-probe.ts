import { connect } from "node:net";

/**
 * - `refused`: the machine answers, and no process listens there
 * - `open`: somebody listens, or nothing is known
 * - `silent`: nothing came back in time
 */
export type ProbeResult = "refused" | "open" | "silent";

const timeoutMs = 2_000;

/**
 * Whether anybody listens at any of these addresses of one node. A TCP connection is enough to see
 * that, and costs a hundredth of a dial.
 */
export async function probeTcp(addresses: readonly string[]): Promise<ProbeResult> {
  const answers = await Promise.all(addresses.map(probeAddress));
  if (answers.length === 0 || answers.includes("open")) return "open";
  return answers.includes("silent") ? "silent" : "refused";
}

function probeAddress(address: string): Promise<ProbeResult> {
  const [, , host = "", , port] = address.split("/");
  return new Promise((resolve) => {
    const socket = connect({ host, port: Number(port), timeout: timeoutMs }).unref();
    const answer = (probed: ProbeResult) => {
      socket.destroy();
      resolve(probed);
    };
    socket.once("connect", () => answer("open"));
    socket.once("timeout", () => answer("silent"));
    socket.on("error", (error) => answer(meaningOf("code" in error ? error.code : "")));
  });
}

function meaningOf(code: unknown): ProbeResult {
  if (code === "ECONNREFUSED") return "refused";
  // The system had taken the connection for a process that has ended since.
  return code === "ECONNRESET" ? "open" : "silent";
}
