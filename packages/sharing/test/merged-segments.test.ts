import { expect, test } from "vitest";
import { ReadCacheBudget, SegmentLookup } from "@holdfast/item-store/internal";
import { FSID, key, openMember, Server, text } from "./world.ts";

test.each([
  ["index", false],
  ["data block", true],
])("a segment whose %s a merge has freed is not examined for damage", async (_part, isOpen) => {
  const server = new Server();
  const { store } = openMember(server, 11n);
  await store.transact([{ key: key("a"), value: text("1") }]);
  await store.flush();
  const { view, refs } = server.manifest;
  const suspects: bigint[] = [];
  const lookup = new SegmentLookup({
    device: server.device,
    fsid: FSID,
    budget: new ReadCacheBudget(),
    onSuspect: (segment) => suspects.push(segment),
  });
  if (isOpen) await Promise.all(refs.map((ref) => lookup.readers.open(ref)));
  await server.compact();

  for (const isMerged of [true, false]) {
    const read = lookup.get(key("a"), view, undefined, () => Promise.resolve(isMerged));

    await expect(read).rejects.toMatchObject({ code: "ERR_HOLDFAST_SEGMENT_STALE" });
    expect(suspects).toHaveLength(isMerged ? 0 : 1);
  }
});
