import { openBlockDevice } from "@holdfast/block-device";
import { BLOCK_BYTES, blockOffset, deviceWith } from "@holdfast/environment/internal";
import { useWorkplace } from "@holdfast/workplace";
import { expect, onTestFinished, test } from "vitest";
import { renewTerms } from "../../src/fencing/renew-terms.ts";
import { withRenewalGuard } from "../../src/fencing/renewal-guard.ts";

const place = useWorkplace();

test("a renewer that was cut off writes on, unless another one has taken its place (B9)", async () => {
  const url = await place.volume("renewed.hf");
  const file = await openBlockDevice(url);
  onTestFinished(() => file.close());
  const interrupted = deviceWith(file, { write: async (_offset, _bytes, { guard }) => await guard?.() });
  const device = await withRenewalGuard({ ...interrupted, isLocal: false }, 7n);
  const write = (): Promise<void> =>
    device.write(blockOffset(128n), new Uint8Array(BLOCK_BYTES), { isDurable: true });
  await write();

  await renewTerms(url);

  await expect(write()).rejects.toThrow("another process has renewed the terms");
});
