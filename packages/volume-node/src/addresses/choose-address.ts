/*
 * Chooses the address of this host that other hosts most likely can dial (docs/hosts/addresses.md). It does not guess between equally
 * good addresses.
 */
import type { HostNetwork, OwnAddress } from "./host-network.ts";

/** This host's source addresses on its routes to the server and to the storage, which the other members reach too. */
export interface RouteSources {
  readonly towardsServer?: string | undefined;
  readonly towardsStorage?: string | undefined;
}

/** An address and the rule that chose it, or the addresses that no rule tells apart. */
export type AddressChoice =
  | {
      readonly type: "chosen";
      readonly own: OwnAddress;
      readonly reason: "server" | "storage" | "default-route" | "only-interface";
    }
  | { readonly type: "undecided"; readonly candidates: readonly OwnAddress[] };

/** Interfaces that lead to the containers and guests of this host, or that carry the same addresses on every node of a cluster. */
const INNER_LINK =
  /^(?:docker|br-[\da-f]{12}$|podman|cni|virbr|lx[cd]br|incusbr|vboxnet|vmnet|flannel|cilium_|tunl0$|vxlan\.calico|kube-|nodelocaldns)/;

/** Applies the rules in their order. */
export function chooseAddress(
  { addresses, defaultLinks }: HostNetwork,
  sources: RouteSources,
): AddressChoice {
  const lasting = addresses.filter(({ isLasting }) => isLasting);
  const outer = lasting.filter(({ link }) => !INNER_LINK.test(link));
  // The kernel prefers a temporary address as the source. Use a stable address of the same interface instead.
  const forSource = (source: string | undefined, among: readonly OwnAddress[]): OwnAddress | undefined => {
    const used = addresses.find(({ address }) => address === source);
    const beside = among.filter(({ link, family }) => link === used?.link && family === used.family);
    return beside.find((own) => own === used) ?? beside[0];
  };
  const byDefaultRoute = lasting.filter(({ link, family }) => defaultLinks[family].includes(link));
  const rules = [
    ["server", forSource(sources.towardsServer, lasting)],
    ["storage", forSource(sources.towardsStorage, outer)],
    ["default-route", ofOnlyLink(byDefaultRoute)],
    ["only-interface", ofOnlyLink(outer)],
  ] as const;
  for (const [reason, own] of rules) if (own !== undefined) return { type: "chosen", own, reason };
  return { type: "undecided", candidates: outer.length > 0 ? outer : lasting };
}

/** The primary address if all addresses belong to one interface, otherwise undefined. IPv6 is considered only if there is no IPv4. */
function ofOnlyLink(addresses: readonly OwnAddress[]): OwnAddress | undefined {
  const ofIpv4 = addresses.filter(({ family }) => family === "IPv4");
  const [first, ...others] = ofIpv4.length > 0 ? ofIpv4 : addresses;
  return others.every(({ link }) => link === first?.link) ? first : undefined;
}
