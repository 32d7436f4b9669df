import { signal } from "@preact/signals";
import { useEffect, useMemo, useState } from "preact/hooks";

import { endpoint } from "../../../../client/api/endpoint.ts";
import { isFinal } from "../../../../core/task/state.ts";
import type { TaskView } from "../../../../core/task/task-view.ts";
import { messageOf } from "../../../api/request.ts";
import { updates } from "../../../api/updates.ts";
import { useParameter } from "../../../app/parameters.ts";
import { Icon } from "../../../ui/icon.tsx";
import { toast } from "../../../ui/overlays.tsx";
import { Empty, Loading } from "../../../ui/states.tsx";
import { AttemptChoice, NotStarted, useAttempt, useItem } from "../attempt.tsx";
import { download, DownloadButton, save, stemOf } from "../download.tsx";
import { createLogFeed, type LogFeed, type LogView } from "./feed.ts";
import { LogLines, type Scroll } from "./log-lines.tsx";
import { useLogLosses } from "./losses.ts";
import { SearchBox, useSearch } from "./search.tsx";
import { type LogChoice, logSource, wholeLog } from "./source.ts";

import "./log.css";

const wrapKey = "blanket log wrap";
const isWrapped = signal(localStorage.getItem(wrapKey) !== "false");

/** Output that arrives within this time is drawn together. */
const drawMs = 40;

export function LogTab({ task }: { readonly task: TaskView }) {
  return task.attempt === 0 ? <NotStarted task={task} subject="log" /> : <Log task={task} />;
}

function Log({ task }: { readonly task: TaskView }) {
  const attempt = useAttempt(task);
  const [named, setStream] = useParameter("stream");
  const stream = named === "stdout" || named === "stderr" ? named : "both";
  const choice = { id: task.id, item: useItem(), attempt, stream } as const;
  const [feed, redraw] = useFeed(choice);
  const view = feed.view();
  const losses = useLogLosses(task, attempt);
  const isLive = !isFinal(task.state) && attempt === task.attempt;
  const search = useSearch(choice, feed, isLive);
  return (
    <section class="card flush grow log" aria-label="Log">
      <div class="task-toolbar">
        <SearchBox search={search} />
        <AttemptChoice task={task} />
        <div class="segments" role="group" aria-label="Stream">
          {(["both", "stdout", "stderr"] as const).map((each) => (
            <button
              key={each}
              type="button"
              aria-pressed={each === stream}
              onClick={() => setStream(each === "both" ? undefined : each)}
            >
              {each === "both" ? "All" : each}
            </button>
          ))}
        </div>
        <Toggle label="Wrap" isOn={isWrapped.value} set={setWrapped} />
        {isLive && <Toggle label="Follow" isOn={view.isFollowing} set={feed.setFollowing} />}
        <DownloadButton name="Download the log" run={() => downloadLog(choice)} />
      </div>
      <Warnings view={view} />
      {losses.map((text) => (
        <p key={text} class="log-bar" data-tone="warning" role="status">
          {text}
        </p>
      ))}
      {search.error !== undefined && (
        <p class="log-bar" data-tone="warning" role="alert">
          {messageOf(search.error)}
        </p>
      )}
      {view.hasEarlier && <Earlier feed={feed} view={view} />}
      {view.lines.length === 0 ? (
        <NoLines view={view} isLive={isLive} />
      ) : (
        <LogLines
          lines={view.lines}
          generation={view.generation}
          isFollowing={view.isFollowing}
          isWrapped={isWrapped.value}
          pattern={search.pattern}
          target={search.target}
          onScroll={(scroll) => {
            onScroll(feed, scroll);
            // Without delay, or the lines would scroll back to the end.
            redraw();
          }}
        />
      )}
      {view.stream === "paused" && <Later feed={feed} />}
    </section>
  );
}

function useFeed(choice: LogChoice): readonly [LogFeed, () => void] {
  const [, redraw] = useState({});
  const feed = useMemo(() => {
    let timer: ReturnType<typeof setTimeout> | undefined;
    return createLogFeed(logSource(choice), () => {
      timer ??= setTimeout(() => {
        timer = undefined;
        redraw({});
      }, drawMs);
    });
  }, [choice.id, choice.item, choice.attempt, choice.stream]);
  useEffect(() => {
    const unsubscribe = updates.subscribe((mode) =>
      feed.setActive(mode !== "off", mode === "poll"),
    );
    return () => {
      unsubscribe();
      feed.setActive(false);
    };
  }, [feed]);
  return [feed, () => redraw({})];
}

function onScroll(feed: LogFeed, { isUp, isNearStart, isAtEnd }: Scroll): void {
  if (isUp) feed.setFollowing(false);
  if (isUp && isNearStart) loadEarlier(feed);
  if (!isAtEnd) return;
  if (feed.view().stream === "paused") feed.loadLater();
  else if (feed.view().stream !== "opening") feed.setFollowing(true);
}

function loadEarlier(feed: LogFeed): void {
  feed.setFollowing(false);
  feed.loadEarlier().catch((error: unknown) => toast(messageOf(error), "danger"));
}

function setWrapped(isOn: boolean): void {
  localStorage.setItem(wrapKey, String(isOn));
  isWrapped.value = isOn;
}

async function downloadLog(choice: LogChoice): Promise<void> {
  const { id, item, attempt, stream } = choice;
  const stem = stemOf(id, item);
  if (stream === "both") return save(await wholeLog(choice), `${stem}.log`);
  return download(
    endpoint("GET /task/:id/log/raw", { id, item, stream, attempt }),
    `${stem}.${stream}.log`,
  );
}

function Toggle(props: {
  readonly label: string;
  readonly isOn: boolean;
  set(isOn: boolean): void;
}) {
  const { label, isOn, set } = props;
  return (
    <button type="button" class="button" aria-pressed={isOn} onClick={() => set(!isOn)}>
      {label}
    </button>
  );
}

function Warnings({ view }: { readonly view: LogView }) {
  const { error, isTailOnly, lines, stream } = view;
  return (
    <>
      {isTailOnly && (
        <p class="log-bar" data-tone="warning" role="status">
          Only the end of this log is available, because no reachable node has all of it.
        </p>
      )}
      {error !== undefined && lines.length > 0 && (
        <p class="log-bar" data-tone="warning" role="status">
          {stream === "failed"
            ? messageOf(error)
            : "The log was interrupted. It will continue where it stopped."}
        </p>
      )}
    </>
  );
}

function Earlier({ feed, view }: { readonly feed: LogFeed; readonly view: LogView }) {
  return (
    <div class="log-bar">
      <span>Earlier output loads as you scroll up.</span>
      <button type="button" onClick={() => loadEarlier(feed)}>
        {view.isLoadingEarlier && <Icon name="spinner" />}
        Load earlier
      </button>
      <button type="button" onClick={feed.showStart}>
        Go to the start
      </button>
    </div>
  );
}

function Later({ feed }: { readonly feed: LogFeed }) {
  return (
    <div class="log-bar">
      <span>Later output loads as you scroll down.</span>
      <button type="button" onClick={feed.loadLater}>
        Load later
      </button>
      <button type="button" onClick={() => feed.setFollowing(true)}>
        Go to the end
      </button>
    </div>
  );
}

function NoLines({ view, isLive }: { readonly view: LogView; readonly isLive: boolean }) {
  if (view.error !== undefined) {
    return (
      <Empty icon="alert" title="The log is not available">
        <p role="alert">{messageOf(view.error)}</p>
        {view.stream !== "failed" && <p>It will appear here as soon as it can be read.</p>}
      </Empty>
    );
  }
  if (view.stream === "opening") return <Loading />;
  return (
    <div class="log-none">
      <Empty icon="list" title={isLive ? "No output yet" : "No output"}>
        {isLive && <p>Output appears here as the task writes it.</p>}
      </Empty>
    </div>
  );
}
