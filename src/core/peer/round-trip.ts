/** Bounds every timeout, because one sample can include a stall of either process. */
const roundTripMsMax = 1_000;

/** How many round trips each kind of wait allows. */
const roundTrips = {
  /** Sending a second request too early costs only load. */
  hedge: 2,
  /** Two phases, the delivery of what they decided, and its broadcast. */
  turn: 4,
  /** TCP needs up to four round trips to replace a lost packet, and the peer needs time too. */
  response: 6,
  /** Two phases. */
  ballot: 12,
  /** Four exchanges (TCP, the choice of protocol, Noise, the multiplexer) and a lost packet. */
  handshake: 8,
} as const;

/** A timeout for a link with this round trip: `floorMs` if the link is short or not measured. */
export function timeoutFor(
  wait: keyof typeof roundTrips,
  floorMs: number,
  roundTripMs: number = 0,
): number {
  return Math.max(floorMs, Math.ceil(roundTrips[wait] * Math.min(roundTripMs, roundTripMsMax)));
}
