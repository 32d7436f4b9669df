const empty = "export BLANKET_CONTEXTS_FILE=$PWD/contexts.json";
const stored = `${empty}; echo '{"version": 1, "contexts": {"lab": {"urls": ["127.0.0.1:1"]}}}' >contexts.json`;

/** The `commandCases` of the commands about contexts. */
export const contextCases = {
  login: {
    right: [`${empty}; blanket login $OTHER,127.0.0.1:1 </dev/null`, 0],
    wrong: [`${empty}; blanket login $OTHER,$BLANKET_URL </dev/null`, 2],
    boundary: [`${stored}; blanket login $OTHER --name lab </dev/null`, 2],
  },
  mcp: {
    right: ["blanket mcp </dev/null", 0],
    wrong: ["blanket mcp --context nowhere", 2],
    boundary: ["echo | blanket mcp --read-only", 0],
  },
  whoami: {
    right: ["blanket whoami", 0],
    wrong: ["blanket whoami --context nowhere", 2],
    boundary: [`${stored}; blanket whoami --context lab`, 3],
  },
  context: {
    right: ["blanket context", 0],
    wrong: ["blanket context lab", 2],
    boundary: [`${empty}; echo { >contexts.json; blanket context`, 2],
  },
  "context ls": {
    right: [`${stored}; blanket context ls | grep '^lab '`, 0],
    wrong: ["blanket context ls lab", 2],
    boundary: [
      `${stored}; sed -i 's/^{/{"current": "lap",/' contexts.json; blanket context ls 2>&1 | grep lap`,
      0,
    ],
  },
  "context use": {
    right: [`${stored}; blanket context use lab && grep current contexts.json`, 0],
    wrong: [`${stored}; blanket context use lap`, 2],
    boundary: [`${empty}; blanket context use local`, 0],
  },
  "context rm": {
    right: [`${stored}; blanket context rm lab && ! grep lab contexts.json`, 0],
    wrong: [`${stored}; blanket context rm constructor`, 2],
    boundary: [`${stored}; blanket context rm local`, 2],
  },
} as const;
