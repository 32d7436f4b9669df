/** In place of ssh, this runs the command with the current directory as its home. */
const here = `--ssh 'env -i HOME="$PWD" PATH="$PATH" sh -c "eval \\"\\$2\\"" sh'`;
/** Makes the checkout the installed version, with a node that has never started. */
const installed = `p=.local/lib/blanket; mkdir -p $p
  ln -s "$(dirname "$(command -v blanket)")/.." $p/1; ln -s 1 $p/current`;

const freePorts = `printf 'http = 0\\nlisten = ["127.0.0.1:0"]' >blanket.toml`;

/** The `commandCases` of the commands that use ssh. test/faults/install.test.ts has real hosts. */
export const installCases = {
  add: {
    right: [`${freePorts}; blanket add otter --name otter --dry-run ${here}`, 0],
    wrong: ["blanket add otter badger --name one", 2],
    boundary: ["blanket add otter --json --ssh false", 1],
  },
  upgrade: {
    right: [`${installed}; blanket upgrade otter --dry-run ${here}`, 0],
    wrong: ["touch empty; blanket upgrade otter --archive empty", 2],
    boundary: [`blanket upgrade otter --json ${here}`, 1],
    asking: "blanket upgrade -y",
  },
  uninstall: {
    right: [`${installed}; blanket uninstall otter ${here} && test ! -L $p/current`, 0],
    wrong: [`blanket uninstall otter --purge ${here}`, 2],
    boundary: [`blanket uninstall otter --json ${here}`, 1],
  },
} as const;
