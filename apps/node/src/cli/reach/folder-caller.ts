/* A command's own membership in the folder of a database: the volume grows and takes long values, as it does under `open`. */
import { devicePath } from "@holdfast/block-device/internal";
import { Growth, obeyCap, withRoom } from "@holdfast/database";
import type { SignalOptions } from "@holdfast/environment";
import type { VolumeTransaction } from "@holdfast/datasets";
import {
  type Call,
  type CallOptions,
  compareAndSet,
  createDataset,
  increment,
  type Write,
  writeItems,
} from "@holdfast/remote";
import { MemberCaller, type OpenVolumeOptions, Volume, type VolumePort } from "@holdfast/volume-node";

/** Beside a batch, these calls make one write, so that a refusal has done nothing. */
const SINGLE_WRITES: ReadonlySet<number> = new Set([compareAndSet.command, increment.command]);

/** @param join - Becomes a member through the given function. */
export async function joinFolder(
  join: (open: (path: string, options: OpenVolumeOptions) => Promise<VolumePort>) => Promise<VolumePort>,
  tell: (warning: string) => void,
): Promise<MemberCaller> {
  const growth = new Growth(tell);
  const port = await join(async (url, options) => {
    const path = devicePath(url) ?? url;
    await obeyCap(growth, path);
    return await growth.open(path, { ...options, longValues: true });
  });
  return new FolderCaller(port, growth);
}

class FolderCaller extends MemberCaller {
  readonly #port: VolumePort;
  readonly #growth: Growth;

  constructor(port: VolumePort, growth: Growth) {
    super(new Volume(port), new GrowingVolume(port, growth));
    this.#port = port;
    this.#growth = growth;
  }

  override call<Request, Reply>(
    call: Call<Request, Reply>,
    request: Request,
    options?: CallOptions,
  ): Promise<Reply> {
    const run = (): Promise<Reply> => super.call(call, request, options);
    const batch = requestOf(writeItems, call, request);
    const isSingle =
      batch !== undefined ||
      SINGLE_WRITES.has(call.command) ||
      requestOf(createDataset, call, request)?.parents === false;
    const sizeBytes = sizeOf(batch?.writes ?? []);
    return isSingle
      ? withRoom(this.#port, run, { growth: this.#growth, sizeBytes, signal: undefined })
      : run();
  }
}

/** A transaction that finds no room runs again in the grown volume. To its caller, that looks like a conflict. */
class GrowingVolume extends Volume {
  readonly #port: VolumePort;
  readonly #growth: Growth;

  constructor(port: VolumePort, growth: Growth) {
    super(port);
    this.#port = port;
    this.#growth = growth;
  }

  override transaction<T>(
    run: (transaction: VolumeTransaction) => Promise<T>,
    options?: SignalOptions,
  ): Promise<T> {
    return withRoom(this.#port, () => super.transaction(run, options), {
      growth: this.#growth,
      signal: undefined,
    });
  }
}

/** The request, if `call` is the wanted one. */
function requestOf<Request>(
  wanted: Call<Request, unknown>,
  call: { readonly command: number },
  request: unknown,
): Request | undefined {
  // A number belongs to one call.
  return call.command === wanted.command ? (request as Request) : undefined;
}

function sizeOf(writes: readonly Write[]): number {
  return writes
    .flatMap(({ changes }) => changes)
    .reduce((sum, { key, value }) => sum + key.length + (value?.length ?? 0), 0);
}
