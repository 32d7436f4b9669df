import { hash } from "node:crypto";

import { encodeFrames, type Frame } from "../../../src/core/data/frames.ts";
import type { PutState } from "../../../src/core/data/view.ts";
import { eachWanted, type Wanted } from "../../../src/core/data/wanted.ts";
import { BlanketError, errnoOf } from "../../../src/core/errors.ts";
import type { Control } from "../../../src/ports/control/control.ts";
import type { Machine } from "../host/machine.ts";
import { inPieces } from "../network/bulk.ts";
import type { World } from "../world.ts";
import type { Content } from "./content.ts";

export const actor = { owner: "user" };

type Done = Extract<PutState, { state: "done" }>;

/**
 * As `blanket data put`, with a connection that breaks `breakRate` of the pieces. Undefined if the
 * user gives up after that, or the node has no room. Never ends if the daemon dies meanwhile.
 */
export async function put(
  { chance, timeline, trace, judge }: World,
  machine: Machine,
  control: Control,
  content: Content,
  breakRate = 0,
): Promise<Done | undefined> {
  const request = { name: content.name, manifest: hash("sha256", content.packed) };
  const daemon = machine.daemons();
  const count = (what: string) => trace.count(machine.name, what, () => content.tree);

  function pause(): Promise<void> {
    return new Promise((resolve) => {
      timeline.after(chance.float() * 200, () => {
        if (machine.daemons() === daemon) void machine.ask(async () => resolve());
      });
    });
  }

  async function* pieces(wanted: Wanted): AsyncGenerator<Uint8Array> {
    for await (const piece of inPieces(encodeFrames(framesOf(content, wanted)))) {
      yield piece;
      await pause();
      if (chance.holds(breakRate)) throw new BlanketError("UPLOAD_INVALID", "it broke off.");
    }
  }

  async function tryOnce(): Promise<Done> {
    await control.upload(inPieces([content.packed]));
    for (;;) {
      const state = await control.putData(actor, request);
      if (state.state === "done") return state;
      if (state.state === "sending") await control.sendData(actor, request, pieces(state.wanted));
      await pause();
    }
  }

  const peers = judge.data.peersOf(machine);
  judge.data.putBegins(machine, content);
  for (;;) {
    try {
      const done = await tryOnce();
      count(done.created ? "version put" : "equal content put");
      if (done.warnings.length > 0) count("put with one copy");
      const fault = judge.data.putEnds(peers, content, done);
      judge.hold(`${machine.name} has put ${content.tree}`, () => fault);
      return done;
    } catch (error) {
      const what = failures[errnoOf(error) ?? ""];
      if (what === undefined) throw error;
      count(what);
      if (errnoOf(error) === "UPLOAD_TOO_LARGE" || chance.holds(0.3)) return undefined;
      await pause();
    }
  }
}

const failures: Readonly<Record<string, string>> = {
  UPLOAD_INVALID: "put broke off",
  UPLOAD_TOO_LARGE: "no room for a put",
  DATA_DAMAGED: "put met damage",
};

async function* framesOf({ files }: Content, wanted: Wanted): AsyncGenerator<Frame> {
  const all = [...files.values()];
  for (const { index, offset } of eachWanted(wanted, all.length)) {
    const rest = all[index].subarray(offset);
    yield { sha256: hash("sha256", all[index]), offset, length: rest.length, chunks: [rest] };
  }
}
