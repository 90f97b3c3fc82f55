/*
 * Makes relaxed writes durable on demand. All processes write through one page cache, so one flush of the file covers them all.
 */
import { cancellable, checkLive, defer, hasCode } from "@holdfast/environment/internal";
import type { BoundHandle, Lasting, VolumePort } from "@holdfast/volume-node";

/** Flushes the volume. If the membership ends meanwhile, the flush is retried after rejoining. */
export async function flush(volume: Lasting<VolumePort>, signal: AbortSignal | undefined): Promise<void> {
  checkLive(signal, "the flush");
  using _ = defer(volume.hold());
  for (let isFlushed = false; !isFlushed;)
    isFlushed = await flushIfMember(await volume.current(signal), signal);
}

/**
 * Flushes the relaxed writes of other processes, from a thread that has made only strict writes. A failed flush is
 * retried once, because the kernel may have reported an old write-back failure of another process.
 */
export async function flushForOthers(
  volume: BoundHandle<VolumePort>,
  signal: AbortSignal | undefined,
): Promise<boolean> {
  try {
    return await flushIfMember(volume, signal);
  } catch (error) {
    if (!hasCode(error, "ERR_HOLDFAST_JOURNAL_WRITE")) throw error;
    return await flushIfMember(volume, signal);
  }
}

/** Flushes the volume. Returns false if the membership has ended for another reason than this flush. */
export async function flushIfMember(
  { value, membership }: BoundHandle<VolumePort>,
  signal: AbortSignal | undefined,
): Promise<boolean> {
  if (value.isReadOnly) return true;
  try {
    await cancellable(
      value.dataset().then((main) => main.live?.flushWrites()),
      signal,
      "the flush",
    );
    return true;
  } catch (error) {
    // A failed write or flush of the device is not retried after a rejoin. The kernel reports a failed write-back only
    // once, so a second flush would succeed without writing anything.
    const isFinal = hasCode(error, "ERR_HOLDFAST_JOURNAL_WRITE", "ERR_HOLDFAST_DEVICE_FLUSH");
    if (isFinal || !(await membership.isLostWith(error))) throw error;
    return false;
  }
}
