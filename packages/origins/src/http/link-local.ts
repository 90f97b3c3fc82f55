/*
 * No request goes to a link-local address. Cloud hosts hand out their own credentials there, to any request, and a redirect or an
 * address on a volume must not copy them into a cache.
 */
import { lookup } from "node:dns";
import { BlockList, isIP, type LookupFunction } from "node:net";

const LINK_LOCAL = new BlockList();
LINK_LOCAL.addSubnet("169.254.0.0", 16);
LINK_LOCAL.addSubnet("fe80::", 10, "ipv6");
// The same services of EC2, over IPv6.
LINK_LOCAL.addSubnet("fd00:ec2::", 32, "ipv6");

/** True for such an IP address, with or without the brackets of a URL. False for a host name. */
export function isLinkLocal(host: string): boolean {
  const address = host.replace(/^\[|\]$/g, "");
  const family = isIP(address);
  return family !== 0 && LINK_LOCAL.check(address, family === 4 ? "ipv4" : "ipv6");
}

/** Resolves a host name without its link-local addresses, and fails with `refusal()` if it has no others. */
export function lookupBeyondLink(refusal: () => Error): LookupFunction {
  return (host, options, done) =>
    lookup(host, { ...options, all: true }, (error, found) => {
      if (error !== null) return done(error, []);
      const allowed = found.filter(({ address }) => !isLinkLocal(address));
      const [first] = allowed;
      if (first === undefined) return done(refusal(), []);
      return options.all === true ? done(null, allowed) : done(null, first.address, first.family);
    });
}
