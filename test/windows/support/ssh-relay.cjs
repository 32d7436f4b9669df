// Stands in for ssh.exe, which no package offers. Under Wine, it passes its arguments and its pipes
// to this same program on Linux, which runs the real ssh.
const { spawn } = require("node:child_process");
const { openSync, readFileSync } = require("node:fs");
const { connect, createServer } = require("node:net");
const { join } = require("node:path");

const address = { host: "127.0.0.1", port: 2200, allowHalfOpen: true };
const headerBytes = 4096;
const words = process.argv.slice(2);

if (process.platform === "win32") {
  const errors = `ssh-${process.pid}-${Date.now()}.log`;
  const socket = connect(address);
  socket.write(JSON.stringify({ words, errors }).padEnd(headerBytes));
  process.stdin.pipe(socket).pipe(process.stdout);
  socket.on("end", () => {
    process.stderr.write(readFileSync(join(__dirname, errors)));
    process.stdout.write("", () => process.exit());
  });
} else {
  createServer(address, (socket) => {
    socket.on("readable", function start() {
      const header = socket.read(headerBytes);
      if (header === null) return;
      socket.off("readable", start);
      const call = JSON.parse(header);
      const stdio = ["pipe", "pipe", openSync(join(__dirname, call.errors), "w")];
      const ssh = spawn(words[0], [...words.slice(1), ...call.words], { stdio });
      ssh.stdin.on("error", () => socket.resume());
      socket.on("error", () => ssh.kill()).pipe(ssh.stdin);
      ssh.stdout.pipe(socket);
    });
  }).listen(address);
}
