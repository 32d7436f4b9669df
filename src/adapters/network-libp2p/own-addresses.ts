import { readOwnAddresses } from "../../config/own-addresses.ts";
import { peerAddressOf } from "../../contract/config/peer-address.ts";
import { rankAddresses } from "../../core/membership/addresses.ts";

/** The listen addresses to announce, in the order in which peers dial them. */
export function toAnnounce(
  listening: readonly string[],
  own = readOwnAddresses(),
): readonly string[] {
  const described = listening.map((multiaddr) => {
    const { host } = peerAddressOf(multiaddr);
    return { ...own.find((each) => each.host === host), host, multiaddr };
  });
  return rankAddresses(described).map(({ multiaddr }) => multiaddr);
}
