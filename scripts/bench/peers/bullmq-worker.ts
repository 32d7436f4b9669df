/**
 * A BullMQ worker that runs each job's command. A command that fails makes its job fail.
 *
 *     node bullmq-worker.ts LIBRARY REDIS_PORT CONCURRENCY
 */
import { execFile } from "node:child_process";
import { createRequire } from "node:module";
import { promisify } from "node:util";

const [library = "", port, concurrency] = process.argv.slice(2);
const { Worker } = createRequire(import.meta.url)(library);
const execute = promisify(execFile);

async function runJob({ data }: { readonly data: { readonly command: string } }): Promise<string> {
  const { stdout, stderr } = await execute("sh", ["-c", data.command]);
  return stdout + stderr;
}

const worker = new Worker("bench", runJob, {
  connection: { host: "127.0.0.1", port: Number(port) },
  concurrency: Number(concurrency),
});
await worker.waitUntilReady();
console.log("ready");
