/* A process of `npm run soak -- crowd`: a voter, or many members that hold locks and do not vote. */
import { type MemberTiming, openVolume, type Volume } from "holdfast";

/** What the parent asks for. */
export type CrowdOrder =
  | { readonly kind: "serve"; readonly datasets: readonly string[] }
  /** One member for each dataset. Half of its locks are in that dataset, and half are shared by all members. */
  | { readonly kind: "join"; readonly datasets: readonly string[]; readonly lockCount: number }
  /** Each member reads under a lock that it holds. */
  | { readonly kind: "read" };

/** The answer to each order. */
export interface CrowdAnswer {
  readonly failures: readonly string[];
}

/** A join waits for a commit. Those that wait together share one. */
const JOINS_AT_ONCE = 8;

const [url = "", timingText = ""] = process.argv.slice(2);
const timing: MemberTiming = JSON.parse(timingText);
const members: Volume[] = [];

process.on("disconnect", () => process.exit(0));
process.on("message", (message) => {
  // The parent sends nothing else. A failure outside the reads ends this process, and the run with it.
  void obey(message as CrowdOrder).then((failures) => process.send?.({ failures }));
});
process.send?.({ failures: [] });

async function obey(order: CrowdOrder): Promise<readonly string[]> {
  switch (order.kind) {
    case "serve": {
      const volume = await openVolume(url, { timing, pollMaxUs: 0 });
      for (const name of order.datasets) await volume.createDataset(name);
      return [];
    }
    case "join":
      for (let from = 0; from < order.datasets.length; from += JOINS_AT_ONCE) {
        const names = order.datasets.slice(from, from + JOINS_AT_ONCE);
        members.push(...(await Promise.all(names.map((name) => join(name, order.lockCount)))));
      }
      return [];
    case "read": {
      const reads = members.map(async (volume) => (await volume.dataset()).get(Uint8Array.of(0)));
      return (await Promise.allSettled(reads)).flatMap((read) =>
        read.status === "rejected" ? String(read.reason) : [],
      );
    }
  }
}

async function join(name: string, lockCount: number): Promise<Volume> {
  const volume = await openVolume(url, { name, timing, listen: false, pollMaxUs: 0 });
  const [shared, own] = [await volume.dataset(), await volume.dataset(name)];
  // The first byte of a key names its lock.
  await Promise.all(
    Array.from({ length: lockCount }, (_, byte) => (byte % 2 === 0 ? shared : own).get(Uint8Array.of(byte))),
  );
  return volume;
}
