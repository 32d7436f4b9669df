import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";

const root = join(import.meta.dirname, "../..");

/** The directory of a third-party program. Installs it if necessary, and throws if that fails. */
export async function testTool(
  name:
    | "apptainer"
    | "cron"
    | "docker"
    | "embedding"
    | "jupyter"
    | "mcp"
    | "nginx"
    | "ntfy"
    | "promtool"
    | "pytest"
    | "python"
    | "rocksdb"
    | "sshd"
    | "sssd"
    | "training"
    | "typescript"
    | "wine",
) {
  await promisify(execFile)("sh", [join(root, "scripts/test-tools.sh"), name]);
  return join(root, "node_modules/.test-tools", name);
}
