// Matches the ids that tasks reserve with the cards of `nvidia-smi`. An id keeps the card that it
// first meant, because the indexes shift when a card is lost.

import { limits } from "../limits.ts";
import { idsIn, isGpuId, whileValid } from "../resources/gpu-mask.ts";
import { isMigInstance } from "../resources/gpus.ts";
import type { Capacity } from "../resources/room.ts";
import type { SmiCard } from "./smi.ts";

/** Each id of the node, with its card as last seen working. It may be unknown. */
export type KnownCards = ReadonlyMap<string, SmiCard | undefined>;

/** `capacity.gpus` is empty unless the config sets their number. */
export function identifyCards(
  before: KnownCards,
  listed: readonly SmiCard[],
  { gpus: configured, gpuMask }: Capacity,
): KnownCards {
  const known = new Map([...before].map(([id, card]) => [id, workingCard(card, listed) ?? card]));
  const uuids = new Set([...before.values()].map((card) => card?.uuid));
  const unseen = devicesOf(listed).filter(({ uuid }) => !uuids.has(uuid));
  const { CUDA_VISIBLE_DEVICES: mask, CUDA_DEVICE_ORDER: order } = gpuMask?.variables ?? {};
  const allowed = configured.length > 0 ? configured : existing(idsIn(mask), listed);
  if (allowed === undefined) return allCards(known, listed);
  // CUDA's other order puts the fastest card first, and we cannot tell which one that is.
  const isMixed = new Set(listed.map(({ model }) => model)).size > 1;
  const isOrderUnknown = mask !== undefined && order === "FASTEST_FIRST" && isMixed;
  for (const id of allowed) {
    const card = isOrderUnknown && isIndex(id) ? undefined : cardNamed(id, unseen);
    known.set(id, known.get(id) ?? card);
  }
  return known;
}

/** Instances replace their card. A lost card stays, but one that MIG has rearranged does not. */
function allCards(before: KnownCards, listed: readonly SmiCard[]): KnownCards {
  const offered = listed.flatMap((card) => (card.instances?.length ? card.instances : card));
  const isRearranged = (card: SmiCard): boolean =>
    !offered.some(({ uuid }) => uuid === card.uuid) &&
    listed.some(({ uuid }) => uuid === (card.parentUuid ?? card.uuid));
  const known = new Map([...before].filter(([, card]) => !card || !isRearranged(card)));
  const uuids = new Set([...known.values()].map((card) => card?.uuid));
  for (const card of offered) {
    if (uuids.has(card.uuid) || known.size >= limits.gpusMax) continue;
    known.set(card.parentUuid || known.has(card.index) ? card.uuid : card.index, card);
  }
  return known;
}

/** The cards come first, so that an index finds the card and not one of its instances. */
function devicesOf(listed: readonly SmiCard[]): readonly SmiCard[] {
  return [...listed, ...listed.flatMap(({ instances = [] }) => instances)];
}

export function workingCard(
  card: SmiCard | undefined,
  listed: readonly SmiCard[],
): SmiCard | undefined {
  return devicesOf(listed).find(({ uuid, isFaulty }) => uuid === card?.uuid && !isFaulty);
}

/** The UUIDs for the ids that CUDA may now take for another card. */
export function renumberedCards(
  known: KnownCards,
  listed: readonly SmiCard[],
): ReadonlyMap<string, string> {
  const working = listed.filter(({ isFaulty }) => !isFaulty);
  const uuids = new Map<string, string>();
  for (const [id, card] of known) {
    if (card && isIndex(id) && working[Number(id)]?.uuid !== card.uuid) uuids.set(id, card.uuid);
  }
  return uuids;
}

/** PyTorch reads a mask only as far as its entries have the same form as the first. */
export function unmixedMask(mask: string, known: KnownCards | undefined): string {
  const ids = mask.split(",");
  if (!ids.some(isIndex) || ids.every(isIndex) || !ids.every(isGpuId)) return mask;
  return ids.map((id) => known?.get(id)?.uuid ?? id).join(",");
}

function existing(ids: readonly string[] | undefined, listed: readonly SmiCard[]) {
  const exists = (id: string) => isMigInstance(id) || cardNamed(id, listed) !== undefined;
  return ids && whileValid(ids, exists);
}

function cardNamed(id: string, listed: readonly SmiCard[]): SmiCard | undefined {
  return listed.find(({ index, uuid }) => index === id || uuid.startsWith(id));
}

function isIndex(id: string): boolean {
  return /^\d/.test(id);
}
