/*
 * The faults of hosts and networks, which all sites have.
 */
import type { Fleet } from "./fleet.ts";
import type { Hub, Way } from "./hub.ts";
import type { Fault, Host, Site } from "./site.ts";

type Pick = Parameters<Fault["begin"]>[0];

/** Before the site's factor. It is below the 30 s of an NBD request, after which the hang would be an error, and end by itself. */
const HUNG_WAIT_MAX_MS = 25_000;

/** Each kind once. A cut hits the server's host in half of the cases. */
export function hostFaults({ hosts, timingFactor }: Site, fleet: Fleet, hub: Hub): readonly Fault[] {
  const other = (pick: Pick): Host => {
    const others = hosts.filter((host) => host !== fleet.server);
    const host = others[pick(hosts.length - 1)];
    if (host === undefined) throw new RangeError("a site needs two hosts or more");
    return host;
  };
  const server = (pick: Pick): Host => {
    // Drawn in any case, so that a seed gives the same faults whichever host serves.
    const fallback = other(pick);
    return fleet.server ?? fallback;
  };
  const storage = (): readonly string[] => [hub.storage.address];
  const members = (victim: Host): readonly string[] =>
    hosts.filter((host) => host !== victim).map(({ address }) => address);
  const freeze = (kind: string, victim: (pick: Pick) => Host): Fault => ({
    kind,
    begin(pick) {
      const thaw = fleet.freeze(victim(pick));
      return Promise.resolve(() => Promise.resolve(thaw()));
    },
  });
  const cut = (kind: string, peers: typeof members, choose: typeof both): Fault => ({
    kind,
    begin(pick) {
      const victim = pick(2) === 0 ? server(pick) : other(pick);
      const outward = peers(victim).map((to) => ({ from: victim.address, to }));
      return hub.cut(choose(outward, pick));
    },
  });
  const hang = (kind: string, choose: (pick: Pick) => Host): Fault => ({
    kind,
    isAlone: true,
    async begin(pick) {
      const victim = choose(pick);
      const heal = await hub.cut(both([{ from: victim.address, to: hub.storage.address }], pick));
      await fleet.goOnWithout(victim, timingFactor * HUNG_WAIT_MAX_MS);
      return heal;
    },
  });
  return [
    power("the server's host loses power", (pick) => fleet.losePower(server(pick))),
    power("another host loses power", (pick) => fleet.losePower(other(pick))),
    power("all hosts lose power", () => fleet.loseAllPower()),
    freeze("the server's host freezes", server),
    freeze("another host freezes", other),
    cut("a host is cut from the members", members, both),
    cut("a host is cut from the members, one way", members, either),
    cut("a host is cut from the storage", storage, both),
    cut("a host is cut from the storage, one way", storage, either),
    hang("the disk hangs for the server's host", server),
    hang("the disk hangs for another host", other),
    cut("a host is cut from everything", (victim) => [...members(victim), ...storage()], both),
  ];
}

function both(ways: readonly Way[], _pick: Pick): readonly Way[] {
  return [...ways, ...ways.map(reversed)];
}

function either(ways: readonly Way[], pick: Pick): readonly Way[] {
  return pick(2) === 0 ? ways : ways.map(reversed);
}

function reversed({ from, to }: Way): Way {
  return { from: to, to: from };
}

/** It has no end of its own: the fleet boots the hosts that are off. */
function power(kind: string, lose: (pick: Pick) => Promise<void>): Fault {
  return { kind, begin: (pick) => lose(pick).then(() => () => Promise.resolve()) };
}
