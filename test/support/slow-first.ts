import { BaseSequencer, type TestSpecification } from "vitest/node";

/** Files that take 10 s or more. One that started last would keep the other workers idle. */
const slowFiles = [
  /\/sim\/(?:simulation|events|stories)\./,
  // It searches the whole heap, which is smallest in a new worker.
  /\/retention\/memory\./,
  /\/property\/(?:engine-chaos|external-workers|register)\./,
  /\/contract\/(?:runner|network-libp2p)\./,
  /\/e2e\/(?:cluster|cli\/commands\.|keeper\/|node-(?:stop|restart)\.)/,
  /\/e2e\/(?:printed-commands|tutorial|home|cli\/(?:cluster|export-import|many|tasks))\./,
  /\/heavy\/(?:package|cluster-rotation|kill-keeper|kill-daemon)\./,
  /\/faults\/(?:install|machines|stuck-schedules)\./,
  /\/compat\/(?:accounts|backup|rolling-upgrade|work-in-flight|surface\/command-line)\./,
];

/** Starts the slow files first. Vitest knows no timings in a fresh clone, and goes by file size. */
export class SlowFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification) =>
      slowFiles.some((pattern) => pattern.test(moduleId)) ? 0 : 1;
    // oxlint-disable-next-line unicorn/no-array-sort -- this is not Array#sort
    const bySize = await super.sort(files);
    return bySize.toSorted((one, other) => rank(one) - rank(other));
  }
}
