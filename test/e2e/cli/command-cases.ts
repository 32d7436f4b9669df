import { approvalCases } from "./approval-cases.ts";
import { backupCases } from "./backup-cases.ts";
import { contextCases } from "./context-cases.ts";
import { dataCases } from "./data-cases.ts";
import { enterCases } from "./enter-cases.ts";
import { installCases } from "./install-cases.ts";
import { listCases } from "./list-cases.ts";
import { poolCases } from "./pool-cases.ts";
import { removalCases } from "./removal-cases.ts";
import { schemaCases } from "./schema-cases.ts";
import { webCases } from "./web-cases.ts";
import { workerCases } from "./worker-cases.ts";

/**
 * What is typed, and the exit code that docs/cli.md gives it. `$RUNNING` and its like stand for the
 * id of a new task in that state, `$OTHER` for a node named otter that has no slots, `$BACKUP` for
 * an export, `$WORKER` for a new worker, `$RESTING` for a paused one, `$TOKEN` for the name of a
 * new access token, `$SCHEDULE` for that of a new schedule, `$GONE` for a node that has left otter.
 * `$ASKING` is a run that waits for approval.
 * A command that goes on is interrupted once it has said `until`.
 */
export type Case = readonly [line: string, exitCode: number, until?: string];

/** Of each command: used well, used wrongly, and at the edge of what it takes. */
export interface CommandCases {
  readonly right: Case;
  readonly wrong: Case;
  readonly boundary: Case;
  /** A line that asks the node, if the right one does not. */
  readonly asking?: string;
}

const unknown = "ffffffff";
const nobody = "-u 127.0.0.1:1";

/** By command. Whom a node refuses is tried with every right case of those that ask one. */
export const commandCases: Readonly<Record<string, CommandCases>> = {
  cancel: {
    right: ["blanket cancel $RUNNING", 0],
    wrong: [`blanket cancel ${unknown}`, 4],
    boundary: ["blanket cancel $SUCCESS", 5],
  },
  completion: {
    right: ["blanket completion bash", 0],
    wrong: ["blanket completion tcsh", 2],
    boundary: ["blanket completion --line ''", 0],
  },
  config: {
    right: ["blanket config", 0],
    wrong: ["blanket config --slots many", 2],
    boundary: ["blanket config --config missing.toml", 2],
  },
  dev: {
    right: ["exec blanket dev 1", 0, "Ctrl-C"],
    wrong: ["blanket dev many", 2],
    boundary: ["blanket dev 17", 2],
  },
  doctor: {
    right: ["blanket doctor -u $OTHER", 0],
    wrong: ["blanket doctor otter", 2],
    boundary: [`blanket doctor ${nobody}`, 3],
  },
  ...removalCases,
  ...contextCases,
  ...dataCases,
  ...listCases,
  edit: {
    right: ["blanket edit $WAITING --priority 5", 0],
    wrong: ["blanket edit $RUNNING --priority 5", 5],
    boundary: ["blanket edit $WAITING", 2],
  },
  events: {
    right: ["exec blanket events", 130, "task:created"],
    wrong: ["blanket events -t task:endet", 2],
    boundary: [`blanket events ${nobody}`, 3],
  },
  export: {
    right: ["blanket export -t python_hello saved", 0],
    wrong: ["blanket export $BACKUP", 2],
    boundary: ["blanket export --since 2999-01-01T00:00:00Z -", 0],
  },
  get: {
    right: ["blanket get $SUCCESS files", 0],
    wrong: [`blanket get ${unknown}`, 4],
    boundary: ["blanket get $SUCCESS --attempt 2", 4],
  },
  import: {
    right: ["blanket import $BACKUP", 0],
    wrong: ["blanket import missing", 2],
    boundary: ["blanket import - < /dev/null", 0],
  },
  logs: {
    right: ["blanket logs $SUCCESS", 0],
    wrong: [`blanket logs ${unknown}`, 4],
    boundary: ["blanket logs $WAITING", 0],
  },
  node: {
    right: ["exec blanket node --data here --http 0 --name badger", 0, "REST"],
    wrong: ["blanket node --data here --http 0 --slots many", 2],
    boundary: ["blanket node --data here --http 0 --slots -1", 2],
  },
  pause: {
    right: ["blanket pause $WAITING", 0],
    wrong: [`blanket pause ${unknown}`, 4],
    boundary: ["blanket pause $RUNNING", 5],
  },
  checkpoint: {
    right: ['BLANKET_TASK_ID=$RUNNING blanket checkpoint "frame 3"', 0],
    wrong: ["blanket checkpoint 40", 2],
    boundary: ["BLANKET_TASK_ID=$RUNNING blanket checkpoint", 2],
  },
  inputs: {
    right: ["mkdir -p inputs/a/1 && touch inputs/a/1/x && blanket inputs a x", 0],
    wrong: ["blanket inputs nothing", 4],
    boundary: ["blanket inputs ''", 2],
  },
  progress: {
    right: ["BLANKET_TASK_ID=$RUNNING blanket progress 100", 0],
    wrong: ["blanket progress 40", 2],
    boundary: ["BLANKET_TASK_ID=$RUNNING blanket progress 101", 2],
  },
  ps: {
    right: ["blanket ps", 0],
    wrong: ["blanket ps -s RUNNIN", 2],
    boundary: ["blanket ps -l 0", 2],
  },
  resume: {
    right: ["blanket resume $PAUSED", 0],
    wrong: [`blanket resume ${unknown}`, 4],
    boundary: ["blanket resume $WAITING", 5],
  },
  retry: {
    right: ["blanket retry $SUCCESS", 0],
    wrong: [`blanket retry ${unknown}`, 4],
    boundary: ["blanket retry $RUNNING", 5],
  },
  rm: {
    right: ["blanket rm $RUNNING", 0],
    wrong: [`blanket rm ${unknown}`, 4],
    boundary: ["blanket rm task", 2],
  },
  "rm node": {
    right: ["blanket rm node $GONE -u $OTHER", 0],
    wrong: ["blanket rm node badger", 4],
    boundary: ["blanket rm node rabbit", 5],
  },
  "rm schedule": {
    right: ["blanket rm schedule $SCHEDULE", 0],
    wrong: ["blanket rm schedule never-added", 4],
    boundary: ["blanket rm schedule", 2],
  },
  "rm task": {
    right: ["blanket rm task $SUCCESS", 0],
    wrong: [`blanket rm task ${unknown}`, 4],
    boundary: ["blanket rm task ''", 2],
  },
  "rm type": {
    right: [
      `d=$(mktemp -d); echo 'command = "true"' > $d/old.toml; blanket apply $d && rm -r $d && blanket rm type old`,
      0,
    ],
    wrong: ["blanket rm type bash_task", 4],
    boundary: ["blanket rm type", 2],
  },
  "rm worker": {
    right: ["blanket rm worker $WORKER", 0],
    wrong: ["blanket rm worker badger-1", 4],
    boundary: ["blanket rm worker all < /dev/null", 2],
  },
  run: {
    right: ["blanket run --wait -- true", 0],
    wrong: ["blanket run --wait -- false", 1],
    boundary: ["blanket run --wait --exit-code -- 'exit 7'", 7],
  },
  service: {
    right: ["blanket service install --print", 0],
    wrong: ["blanket service start", 2],
    boundary: ["blanket service", 2],
  },
  "service install": {
    right: ["blanket service install --user --print", 0],
    wrong: ["blanket service install --print --config missing.toml", 2],
    boundary: ["blanket service install --print --user --run-as ann", 2],
  },
  show: {
    right: ["blanket show $WAITING", 0],
    wrong: [`blanket show ${unknown}`, 4],
    boundary: [`blanket show $WAITING ${nobody}`, 3],
  },
  submit: {
    right: ["blanket submit echo_task", 0],
    wrong: ["blanket submit echo_taks", 2],
    boundary: ["blanket submit echo_task --priority 1000000001", 2],
  },
  schedule: {
    right: ["blanket schedule --help", 0],
    wrong: ["blanket schedule nxet", 2],
    boundary: ["blanket schedule --json next", 2],
  },
  "schedule add": {
    right: ["blanket schedule add yearly @yearly -- true", 0],
    wrong: ["blanket schedule add yearly @yearly", 2],
    boundary: ["blanket schedule add $SCHEDULE @yearly -- true", 5],
  },
  "schedule backfill": {
    right: ["blanket schedule backfill $SCHEDULE --from 2020-01-01 --to 2020-01-01", 0],
    wrong: ["blanket schedule backfill $SCHEDULE", 2],
    boundary: ["blanket schedule backfill $SCHEDULE --from tomorrow", 2],
  },
  "schedule edit": {
    right: ["blanket schedule edit $SCHEDULE @yearly", 0],
    wrong: ["blanket schedule edit never-added @yearly", 4],
    boundary: ["blanket schedule edit $SCHEDULE", 2],
  },
  "schedule ls": {
    right: ["blanket schedule ls", 0],
    wrong: ["blanket schedule ls backup", 2],
    boundary: ["blanket schedule ls -o name", 0],
  },
  "schedule pause": {
    right: ["blanket schedule pause $SCHEDULE", 0],
    wrong: ["blanket schedule pause never-added", 4],
    boundary: ["blanket schedule pause ''", 2],
  },
  "schedule resume": {
    right: ["blanket schedule resume $SCHEDULE", 0],
    wrong: ["blanket schedule resume never-added", 4],
    boundary: ["blanket schedule resume ''", 2],
  },
  "schedule rm": {
    right: ["blanket schedule rm $SCHEDULE", 0],
    wrong: ["blanket schedule rm never-added", 4],
    boundary: ["blanket schedule rm ''", 2],
  },
  "schedule run": {
    right: ["blanket schedule run $SCHEDULE", 0],
    wrong: ["blanket schedule run never-added", 4],
    boundary: ["blanket schedule run ''", 2],
  },
  "schedule show": {
    right: ["blanket schedule show $SCHEDULE", 0],
    wrong: ["blanket schedule show never-added", 4],
    boundary: ["blanket schedule show ''", 2],
  },
  "schedule import": {
    right: ["echo '@daily true' | blanket schedule import -", 0],
    wrong: ["blanket schedule import missing --dry-run", 2],
    boundary: ["blanket schedule import /dev/null --dry-run", 0],
  },
  "schedule next": {
    right: ["blanket schedule next '30 2 * * *'", 0],
    wrong: ["blanket schedule next '0 0 * * fri-mon'", 2],
    boundary: ["blanket schedule next @reboot", 0],
  },
  notify: {
    right: ["blanket notify", 0],
    wrong: ["blanket notify send", 2],
    boundary: ["blanket notify ''", 2],
  },
  "notify ls": {
    right: ["blanket notify ls", 0],
    wrong: ["blanket notify ls ops", 2],
    boundary: [`blanket notify ls ${nobody}`, 3],
  },
  "notify test": {
    right: ["blanket notify test ops", 0],
    wrong: ["blanket notify test https://example.org", 2],
    boundary: ["blanket notify test opps", 4],
  },
  apply: {
    right: [
      `d=$(mktemp -d); echo 'command = "true"' > $d/nop.toml; blanket apply --dry-run $d && rm -r $d`,
      0,
    ],
    wrong: ["blanket apply /no/such/file.toml", 2],
    boundary: ["blanket apply --prune", 2],
  },
  ...poolCases,
  ...backupCases,
  plugin: {
    right: ["blanket plugin --help", 0],
    wrong: ["blanket plugin install lab", 2],
    boundary: ["blanket plugin", 2],
  },
  "plugin test": {
    right: ["blanket plugin test driver -- python3 -S $PLUGIN", 0],
    wrong: ["blanket plugin test printer -- true", 2],
    boundary: ["blanket plugin test driver --timeout 0 -- true", 2],
  },
  secret: {
    right: ["blanket secret", 0],
    wrong: ["blanket secret rotate", 2],
    boundary: ["blanket secret ''", 2],
  },
  "secret ls": {
    right: ["blanket secret ls", 0],
    wrong: ["blanket secret ls DB_PASSWORD", 2],
    boundary: [`blanket secret ls ${nobody}`, 3],
  },
  "secret rm": {
    right: ["printf hunter2 | blanket secret set OLD && blanket secret rm OLD", 0],
    wrong: ["blanket secret rm", 2],
    boundary: ["blanket secret rm NEVER_SET", 4],
  },
  "secret set": {
    right: ["printf hunter2 | blanket secret set DB_PASSWORD", 0],
    wrong: ["blanket secret set DB_PASSWORD=hunter2", 2],
    boundary: ["printf '' | blanket secret set DB_PASSWORD", 2],
  },
  token: {
    right: ["blanket token", 0],
    wrong: ["blanket token rm ann", 4],
    boundary: ["blanket token create --scope all", 2],
  },
  "token rotate": {
    right: ["blanket token rotate", 0],
    wrong: ["blanket token rotate now", 2],
    boundary: ["blanket token rotate --scope read", 2],
  },
  "token create": {
    right: ["blanket token create --scope read", 0],
    wrong: ["blanket token create", 2],
    boundary: ["blanket token create --scope read --name $TOKEN", 5],
  },
  "token ls": {
    right: ["blanket token ls", 0],
    wrong: ["blanket token ls ann", 2],
    boundary: ["blanket token ls --scope read", 2],
  },
  "token rm": {
    right: ["blanket token rm $TOKEN", 0],
    wrong: ["blanket token rm ann", 4],
    boundary: ["blanket token rm", 2],
  },
  top: {
    right: ["blanket top", 0],
    wrong: ["blanket top rabbit", 2],
    boundary: [`blanket top ${nobody}`, 3],
  },
  validate: {
    right: ["blanket validate", 0],
    wrong: ["blanket validate bash_taks", 4],
    boundary: ["blanket validate bash_task echo_task", 0],
  },
  ...schemaCases,
  version: {
    right: ["blanket version", 0],
    wrong: ["blanket version 2", 2],
    boundary: ["blanket version --json", 0],
  },
  wait: {
    right: ["blanket wait $SUCCESS", 0],
    wrong: [`blanket wait ${unknown}`, 4],
    boundary: ["blanket wait $WAITING --timeout 1", 1],
  },
  why: {
    right: ["blanket why $WAITING", 0],
    wrong: [`blanket why ${unknown}`, 4],
    boundary: ["blanket why $SUCCESS", 0],
  },
  ...enterCases,
  ...installCases,
  ...webCases,
  ...approvalCases,
  ...workerCases,
};
