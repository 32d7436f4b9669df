/** Decides when to load again, so that a busy or large cluster is not slowed by being watched. */
export interface Refresher {
  /** Something changed in the cluster. Any number of calls lead to one load. */
  soon(): void;
  /** Loads at once, and supersedes a load that is under way. */
  now(): void;
  stop(): void;
}

const pauseMsMin = 200;
/** The pause when events keep coming: more than `busyEvents` since the last load began. */
const busyPauseMs = 1_000;
const busyEvents = 20;
/** Also poll, because a lost node or a start time that passes produces no event. */
const pollMs = 2_000;
/** The pause is this many times as long as the last load took, up to `pauseMsMax`. */
const pauseFactor = 9;
const pauseMsMax = 5_000;

export function pauseMs(loadMs: number, events: number): number {
  const wanted = events === 0 ? pollMs : events > busyEvents ? busyPauseMs : pauseMsMin;
  return Math.max(wanted, Math.min(loadMs * pauseFactor, pauseMsMax));
}

/** `load` must not reject, and must discard its result unless `isCurrent()`. */
export function createRefresher(load: (isCurrent: () => boolean) => Promise<void>): Refresher {
  let round = 0;
  let events = 0;
  let timer: NodeJS.Timeout | undefined;
  /** Undefined while a load is under way. */
  let last: { readonly endedAt: number; readonly loadMs: number } | undefined;

  function stop(): void {
    clearTimeout(timer);
    round += 1;
    last = undefined;
  }

  function plan(): void {
    if (last === undefined) return;
    clearTimeout(timer);
    const dueAt = last.endedAt + pauseMs(last.loadMs, events);
    timer = setTimeout(now, Math.max(dueAt - performance.now(), 0));
  }

  function now(): void {
    stop();
    events = 0;
    const [own, startedAt] = [round, performance.now()];
    void load(() => own === round).then(() => {
      if (own !== round) return;
      const endedAt = performance.now();
      last = { endedAt, loadMs: endedAt - startedAt };
      plan();
    });
  }

  function soon(): void {
    events += 1;
    if (events === 1 || events === busyEvents + 1) plan();
  }

  return { soon, now, stop };
}
