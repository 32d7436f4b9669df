// A node has a link to every member, so any fixed interval for keep-alives makes its idle traffic
// grow with the cluster. Membership probes visit every link in turn, and replace most of them.

const silenceMsMin = 10_000;
/** Two rounds of probes take 2 s per link, so a link that they visit needs no ping. */
const silenceMsPerLink = 2_000;
/** Short enough for a NAT that forgets an idle connection after four minutes. */
const silenceMsMax = 180_000;
/** The second end waits this much longer, so that one ping serves both. */
const secondEndFactor = 1.1;

/** libp2p closes a TCP connection that is idle for this long. Its default is two minutes. */
export const socketTimeouts = {
  inboundSocketInactivityTimeout: 2 * silenceMsMax,
  outboundSocketInactivityTimeout: 2 * silenceMsMax,
};

/** How long a link may receive nothing before it is pinged. */
export function silenceMs(links: number, isFirstEnd: boolean): number {
  const ms = Math.min(silenceMsMax, Math.max(silenceMsMin, links * silenceMsPerLink));
  return isFirstEnd ? ms : Math.round(ms * secondEndFactor);
}
