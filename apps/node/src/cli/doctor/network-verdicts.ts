/* Judges whether the hosts can dial each other, in both directions. */
import { parseAddress } from "@holdfast/platform-node/internal";
import { Dial, type Place } from "./card.ts";
import { namesOf, ok, problem, unknown, type Verdict } from "./finding.ts";
import type { Peer } from "./peer.ts";

/** The verdicts on the connections to and from other hosts, of which there is at least one. */
export function networkVerdicts(own: Place, others: readonly Peer[]): readonly Verdict[] {
  const self = { ...own, name: "this host" };
  const places = [self, ...others.map(({ card }) => card)];
  const mute = places.filter(({ address }) => address === "").map((card) => ({ card }));
  const faults = [
    ...places.filter(({ isHostOnly }) => isHostOnly).map(hostOnly),
    ...others.flatMap((peer) => faultsBetween(self, peer)),
  ];
  if (mute.length > 0)
    faults.push(
      unknown(
        `not examined: no port was opened on ${namesOf(mute)}`,
        "unless its report there names a problem, give doctor the address that the members will have, such as --listen auto",
      ),
    );
  return faults.length > 0
    ? faults
    : [ok(`this host (${own.address}) and ${namesOf(others)} reach each other`)];
}

function hostOnly({ name, address }: Place): Verdict {
  return problem(`${name} listens at ${address}, which other hosts cannot dial`, "use --listen auto");
}

function faultsBetween(self: Place, { card, dial, note }: Peer): readonly Verdict[] {
  // With the same address, each host would dial itself and falsely succeed.
  if (card.address === self.address && self.address !== "" && !self.isHostOnly)
    return [
      problem(
        `this host and ${card.name} both have the address ${self.address}`,
        "give each an address on a network that they share; a container needs the host's network",
      ),
    ];
  return [
    ...faultsOfWay({ from: self, to: card }, dial),
    ...faultsOfWay({ from: card, to: self }, { outcome: note?.dial ?? Dial.untried }),
  ];
}

function faultsOfWay(
  { from, to }: { readonly from: Place; readonly to: Place },
  { outcome, reason }: Peer["dial"],
): readonly Verdict[] {
  if (outcome === Dial.reached || to.address === "" || to.isHostOnly) return [];
  if (outcome === Dial.onlySmall)
    return [
      problem(
        `${from.name} reaches ${to.name} at ${to.address} only with small packets: those of full size are lost, so larger calls would hang`,
        'give both hosts an MTU that every switch and tunnel between them carries, and let the ICMP messages "fragmentation needed" and "packet too big" through the firewalls',
      ),
    ];
  const why = reason === undefined ? "" : `: ${reason}`;
  const parsed = parseAddress(to.address);
  const port = parsed?.type === "tls" ? `TCP port ${parsed.port}` : "that port";
  return [
    problem(
      `${from.name} cannot reach ${to.name} at ${to.address}${why}`,
      `let ${port} of ${to.name} through the firewalls; --listen auto:PORT keeps the port fixed. If the address is on the wrong network, write --listen tls://HOST:PORT`,
    ),
  ];
}
