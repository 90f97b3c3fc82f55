/* What readers with spans see of other members' writes. */
import { gather } from "../served/crowd.ts";
import { listed } from "../snapshots/past-rig.ts";

/** A scan after a write under the span of the scan before. */
export async function scanAfterWrite(): Promise<string[]> {
  const { crowd, one, other } = await gather();
  await crowd.finish(listed(one.items.scan()));
  await crowd.finish(other.items.put("k", "new"));
  return await crowd.finish(listed(one.items.scan()));
}

/** A first scan while another member holds a write that it has not flushed. */
export async function scanBesideWriter(): Promise<string[]> {
  const { crowd, one, other } = await gather();
  await crowd.finish(other.items.put("k", "new"));
  return await crowd.finish(listed(one.items.scan()));
}

/** A get of an item that was scanned under a span, and replaced since. */
export async function getAfterScan(): Promise<string | undefined> {
  const { crowd, server, one, other } = await gather();
  await crowd.read(one, "k");
  await crowd.finish(other.items.put("k", "old"));
  await crowd.read(server, "k");
  await crowd.finish(listed(one.items.scan()));
  await crowd.finish(other.items.put("k", "new"));
  return await crowd.read(one, "k");
}
