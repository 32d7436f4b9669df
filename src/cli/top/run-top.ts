import type { Client } from "../../client/client.ts";
import { perform } from "./actions.ts";
import { openFullScreen } from "./full-screen.ts";
import { handleKey } from "./handle-key.ts";
import type { Key } from "./keys.ts";
import { startLiveData } from "./live-data.ts";
import { loadOverview } from "./load-page.ts";
import { renderScreen } from "./render-screen.ts";
import { settle } from "./scroll.ts";
import { initialState, type Action, type State } from "./state.ts";
import { messageOf } from "./streams.ts";
import { toAnsi } from "./styled.ts";

/** Keeps ages current. */
const tickMs = 1_000;

/**
 * Runs the interactive view until the user quits.
 * @throws if the first request fails, before the terminal is touched
 */
export async function runTop(client: Client, hasColour: boolean): Promise<void> {
  const overview = await loadOverview(client);
  const caller = await client.whoami();
  let state: State = { ...initialState(client.url), overview, caller };
  let frame: NodeJS.Immediate | undefined;
  let isQuitting = false;
  const quit = Promise.withResolvers<void>();
  const screen = openFullScreen({ onKey, onInvalid: drawSoon, onQuit });

  function onQuit(): void {
    isQuitting = true;
    quit.resolve();
  }

  function drawSoon(): void {
    frame ??= setImmediate(() => {
      frame = undefined;
      const size = screen.size();
      state = settle(state, size);
      screen.draw(renderScreen(state, size, Date.now()).map((line) => toAnsi(line, hasColour)));
    });
  }

  function set(next: State): void {
    state = settle(next, screen.size());
    drawSoon();
  }

  function onKey(key: Key): void {
    if (isQuitting) return;
    const { state: next, effect } = handleKey(state, key, screen.size());
    set(next);
    live.sync();
    if (effect === "quit") onQuit();
    else if (effect !== undefined) void act(effect);
  }

  async function act(action: Action): Promise<void> {
    const message = await perform(client, action).catch(
      (error: unknown) => ({ text: `Error: ${messageOf(error)}`, tone: "red" }) as const,
    );
    if (isQuitting) return;
    set({ ...state, message });
    live.refresh();
  }

  const live = startLiveData(client, { get: () => state, set });
  const ticker = setInterval(drawSoon, tickMs);
  await quit.promise;
  clearInterval(ticker);
  live.stop();
  screen.close();
  // A hanging request must not delay quitting.
  client.close();
}
