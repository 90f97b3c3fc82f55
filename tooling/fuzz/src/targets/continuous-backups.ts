/* The files of a continuous backup. A damaged step never gives another moment; one whose entries lie under right checksums is read or refused. */
import {
  type BackupEntry,
  backupStream,
  type Bucket,
  encodeEntryKey,
  ObjectData,
  type Piece,
  Section,
  VolumeFacts,
  writeEntries,
} from "@holdfast/backup";
import { concatBytes } from "@holdfast/environment/internal";
import { SavedStore } from "@holdfast/member/internal";
import { ObjectHead } from "@holdfast/object-store/internal";
import { ChangedDataset, PLAIN_DATASET } from "@holdfast/volume/internal";
import { equalBytes } from "@holdfast/wire-format/internal";
import { FindingError, type FuzzTarget, isRefusal } from "../target.ts";

const DATA = Uint8Array.of(1, 2, 3);
const VOLUME = { fsid: 1n, label: "a", votes: 1, sizeBytes: 1 << 24, unusedBytes: 0, tokenEpoch: 1n };
const DATASET = { id: 1n, record: { ...PLAIN_DATASET, id: 1n, parent: 0n, part: "main" }, user: [] };
const ATTRIBUTES = { size: DATA.length, version: "v", modifiedMs: 1 };
const HEAD = {
  id: 2,
  store: 1,
  attributes: ATTRIBUTES,
  filledBytes: 3,
  blocks: 0,
  isNamed: true,
  isCached: false,
  usedMs: 0,
};

const ENTRIES = [
  { key: encodeEntryKey(Section.volume), value: VolumeFacts.encode(VOLUME) },
  { key: encodeEntryKey(Section.dataset, [1]), value: ChangedDataset.encode(DATASET) },
  { key: encodeEntryKey(Section.store, [1]), value: SavedStore.encode({ name: "files", settings: {} }) },
  { key: encodeEntryKey(Section.object, [1], "name"), value: ObjectHead.encode(HEAD) },
  { key: encodeEntryKey(Section.data, [1, 2, 0]), value: ObjectData.encode({ bytes: DATA }) },
  { key: encodeEntryKey(Section.item, [1], "key"), value: DATA },
];

/** The targets of this file. */
export async function continuousBackupTargets(): Promise<readonly FuzzTarget[]> {
  const [base, step] = [await fileOf("base", ENTRIES.slice(0, 2)), await fileOf("step", ENTRIES)];
  const expected = await restore({ base, step });
  if (expected === undefined) throw new FindingError("an intact chain is refused");
  const damaged: FuzzTarget = {
    name: "damaged steps of a backup",
    weight: 1,
    seeds: [step],
    isFixedLength: false,
    async feed(input) {
      const restored = await restore({ base, step: input });
      if (restored !== undefined && !equalBytes(restored, expected))
        throw new FindingError("a damaged step gives another moment");
      return restored === undefined ? "refused" : "accepted";
    },
  };
  const lying: FuzzTarget = {
    name: "entries of a step of a backup",
    weight: 1,
    seeds: [concatBytes(ENTRIES.flatMap(({ key, value }) => [key, value]))],
    isFixedLength: false,
    async feed(input) {
      let at = 0;
      const take = ({ length }: Uint8Array): Uint8Array => input.subarray(at, (at += length));
      const entries = ENTRIES.map(({ key, value }) => ({ key: take(key), value: take(value) }));
      return (await restore({ base, step: await fileOf("step", entries) })) === undefined
        ? "refused"
        : "accepted";
    },
  };
  return [damaged, lying];
}

async function fileOf(key: string, entries: readonly BackupEntry[]): Promise<Uint8Array> {
  let file: Uint8Array = new Uint8Array(0);
  async function* pages(): AsyncGenerator<readonly BackupEntry[]> {
    yield entries;
  }
  await writeEntries(
    accessTo({ put: async (_key, bytes) => (file = await joined(bytes)).length }),
    key,
    pages(),
  );
  return file;
}

/** The bytes of the backup; undefined if the files are refused. */
async function restore(files: Readonly<Record<string, Uint8Array>>): Promise<Uint8Array | undefined> {
  const to = { number: 1, timeMs: 1, name: "moment" };
  const chain = Object.entries(files).map(([key, { length }]): Piece => ({
    key,
    sizeBytes: length,
    level: "0",
    from: undefined,
    to,
  }));
  const access = accessTo({
    read: async (key, { start, length }) => files[key]?.subarray(start, start + length),
  });
  try {
    return await joined(backupStream(access, chain));
  } catch (error) {
    if (!isRefusal(error)) throw error;
    return undefined;
  }
}

function accessTo(calls: Partial<Bucket>): Parameters<typeof backupStream>[0] {
  // Files need only `put` or `read`. Any other call is a crash, and so a finding.
  return { bucket: calls as Bucket, signal: new AbortController().signal };
}

async function joined(chunks: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const all: Uint8Array[] = [];
  for await (const chunk of chunks) all.push(chunk);
  return concatBytes(all);
}
