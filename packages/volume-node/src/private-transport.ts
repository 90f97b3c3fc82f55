/* Transports on which a member reaches itself in memory: for a volume that no other process can find, and for a host without TCP. */
import {
  type ByteStream,
  type Clock,
  hexId,
  type Random,
  type Transport,
  TransportError,
  unlessError,
} from "@holdfast/environment/internal";
import { streamPair } from "@holdfast/server/internal";

/** A transport with one listener at a time, whatever its address. */
export function privateTransport(clock: Clock): Transport {
  let accepting: ((stream: ByteStream) => void) | undefined;
  return {
    async dial(address) {
      if (accepting === undefined)
        throw new TransportError("ERR_HOLDFAST_DIAL", `nothing listens at ${address}`, address);
      const [near, far] = streamPair(clock);
      accepting(far);
      return near;
    },
    async listen(address, accept) {
      accepting = accept;
      return { address, isHostOnly: true, close: async () => void (accepting = undefined) };
    },
  };
}

/**
 * A transport that works even in a sandbox whose loopback is missing or drops packets. It is for a member with a socket beside the
 * volume, which others dial first. It still listens on loopback if it can, for processes that do not see that socket.
 */
export function withoutNeedOfLoopback(
  transport: Transport,
  { clock, random }: { readonly clock: Clock; readonly random: Random },
): Transport {
  const inMemory = privateTransport(clock);
  let ownAddress: string | undefined;
  return {
    async dial(address, signal) {
      // A member in another container may have the same address. Its socket was dialled first.
      return await (address === ownAddress ? inMemory : transport).dial(address, signal);
    },
    async listen(address, accept) {
      const outer = await unlessError(transport.listen(address, accept), "ERR_HOLDFAST_LISTEN");
      ownAddress = outer?.address ?? `local:holdfast-without-tcp-${hexId(random.u64())}`;
      const inner = await inMemory.listen(ownAddress, accept);
      return { ...inner, close: () => inner.close().then(() => outer?.close()) };
    },
  };
}
