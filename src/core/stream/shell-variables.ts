// All tasks have one Unix user, so they would share its tmux and screen servers and its history.

import type { Environment } from "../task-type/environment.ts";

/** The directories that keep a command apart from those of other tasks. */
export interface ShellPlaces {
  /** For the sockets of tmux and screen. It belongs to one attempt. */
  readonly sockets?: string | undefined;
  /** For the history of shells. It belongs to one owner, and its name is a plain word. */
  readonly history?: string | undefined;
}

/** tmux and screen follow these to the server that the node or the caller runs in. */
const outerServerVariables = ["TMUX", "TMUX_PANE", "STY"];

/** The task's own variables, `given`, replace these. `inherited` are those of the node. */
export function shellVariables(
  { sockets, history }: ShellPlaces,
  given: Environment,
  inherited: Environment,
): Environment {
  return {
    ...(sockets !== undefined && { TMUX_TMPDIR: sockets, SCREENDIR: sockets }),
    ...(history !== undefined && !("HISTFILE" in given) && historyVariables(history, inherited)),
  };
}

function historyVariables(directory: string, inherited: Environment): Environment {
  return {
    HISTFILE: `${directory}/bash_history`,
    // A .zshrc usually sets HISTFILE itself. The .zshenv in this directory has the last word.
    ...(!("ZDOTDIR" in inherited) && { ZDOTDIR: directory }),
    // The name of a session, whose file fish keeps with its others.
    fish_history: directory.slice(directory.lastIndexOf("/") + 1),
  };
}

/** The variables to remove. Empty ones would still tell programs that they run in tmux. */
export function unsetVariables({ sockets }: ShellPlaces, given: Environment): readonly string[] {
  return sockets === undefined ? [] : outerServerVariables.filter((name) => !(name in given));
}

export function withoutVariables(environment: Environment, names: readonly string[]): Environment {
  return Object.fromEntries(Object.entries(environment).filter(([name]) => !names.includes(name)));
}
