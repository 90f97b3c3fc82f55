/* The sockets of members beside a volume. They are addresses of the network, so its faults strike them too. */
import type { MemberSockets, Transport } from "@holdfast/environment/internal";

/** One folder, which all its users see. The socket of a killed member stays, and refuses connections. */
export class SocketFolder {
  readonly #addresses: Map<bigint, string> = new Map();

  /** The port of the process with this transport. */
  socketsOf(transport: Transport): MemberSockets {
    return {
      listen: async (rid, accept) => {
        const listener = await transport.listen("sim://0:0", accept);
        this.#addresses.set(rid, listener.address);
        const close = (): Promise<void> => {
          this.#addresses.delete(rid);
          return listener.close();
        };
        return { close, leaveBehind: () => {} };
      },
      addressOf: (rid) => Promise.resolve(this.#addresses.get(rid)),
      tidy: () => Promise.resolve(),
    };
  }
}
