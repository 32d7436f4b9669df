/** Every release, oldest first. The last one is the only one that may run beside this version. */
export const releaseCommits = [
  { version: "0.1.0", commit: "4ffa9b78b4bd79d92e3ec99e29ae7cc962f7dd2f" },
  { version: "0.2.0", commit: "7d8854ba9f7dd81f8485aa150f33032151c5e758" },
  { version: "0.3.0", commit: "a78ff2c67000f88f5fe4fbb845650bfc1b9fb410" },
  { version: "0.4.0", commit: "873fe36435c1594a764d669221fd2dc8e04a7489" },
  { version: "0.5.0", commit: "703436e25358413c8f0e322ad51f9f98d3070699" },
] as const;
