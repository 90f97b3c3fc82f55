/* Calls on a volume that this process has opened. */
import type { Cancel } from "@holdfast/environment";
import { type Dataset, portOf } from "@holdfast/datasets/internal";
import { nodeClock } from "@holdfast/platform-node";
import { type Call, type CallOptions, DirectCaller, hostingOf } from "@holdfast/remote";
import type { Volume } from "../volume.ts";
import type { Access, VolumeCaller } from "./access.ts";

/** A caller on this process's own membership. Closing the caller closes the volume. */
export class MemberCaller implements VolumeCaller {
  readonly via: Access["via"];
  readonly volume: Volume;
  readonly #direct: DirectCaller;

  /** @param served - The same volume, as the calls see it. */
  constructor(volume: Volume, served: Volume = volume) {
    this.via = volume.isReadOnly ? "volume at rest" : "own membership";
    this.volume = volume;
    this.#direct = new DirectCaller(hostingOf(served), nodeClock);
  }

  call<Request, Reply>(call: Call<Request, Reply>, request: Request, options?: CallOptions): Promise<Reply> {
    return this.#direct.call(call, request, options);
  }

  /**
   * Asks the server to reuse last the segments that a scan still reads, until the returned function is called. The
   * scan began on `resting`, while the volume had no member.
   */
  async spare(resting: Dataset): Promise<Cancel | undefined> {
    return await portOf(await this.volume.dataset()).spareFor(portOf(resting));
  }

  close(): Promise<void> {
    return this.volume.close();
  }
}
