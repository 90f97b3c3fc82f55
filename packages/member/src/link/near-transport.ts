/*
 * Dials a server by its socket beside the volume first, then by its address.
 *
 * A loopback address means a different host in each container. The socket is visible to every process that sees the volume's folder,
 * and its name identifies the member.
 */
import { type ByteStream, type MemberSockets, type Transport, TransportError } from "@holdfast/environment";

/**
 * Dials the sockets of members first.
 *
 * @param ridAt - The member that is known to listen at an address.
 */
export function nearTransport(
  transport: Transport,
  sockets: Pick<MemberSockets, "addressOf">,
  ridAt: (address: string) => bigint | undefined,
): Transport {
  return { dial, listen: (address, accept) => transport.listen(address, accept) };

  async function dial(address: string, signal?: AbortSignal): Promise<ByteStream> {
    const rid = ridAt(address);
    const socket = rid === undefined ? undefined : await sockets.addressOf(rid);
    if (socket === undefined) return transport.dial(address, signal);
    try {
      return await transport.dial(socket, signal);
    } catch (error) {
      if (!(error instanceof TransportError)) throw error;
      return dialAfter(error, address, signal);
    }
  }

  /** Reports both errors if the second attempt fails too. */
  async function dialAfter(
    first: TransportError,
    address: string,
    signal?: AbortSignal,
  ): Promise<ByteStream> {
    try {
      return await transport.dial(address, signal);
    } catch (error) {
      if (!(error instanceof TransportError)) throw error;
      const message = `${first.message}; ${error.message}`;
      throw new TransportError(error.code, message, address, { cause: error.cause });
    }
  }
}
