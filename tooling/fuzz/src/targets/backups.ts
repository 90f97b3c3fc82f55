/* Backup files. A damaged one never passes for whole; one whose frames lie under right checksums is read or refused. */
import { concatBytes } from "@holdfast/environment/internal";
import { BackupBegin, BackupFrame, readBackup, SavedDataset, SavedStore } from "@holdfast/member/internal";
import {
  FrameType,
  FrameWriter,
  ItemsBegin,
  ObjectsBegin,
  streamPreamble,
} from "@holdfast/volume-endpoint/internal";
import { equalBytes } from "@holdfast/wire-format/internal";
import { FindingError, type FuzzTarget, isRefusal, type Verdict } from "../target.ts";
import { piecesOf } from "./replica-streams.ts";

type Frame = readonly [type: number, body: Uint8Array];

const NOTHING = new Uint8Array(0);
const VOLUME = { createdMs: 1, fsid: 1n, label: "a", sizeBytes: 1 << 24, votes: 1, restoreBytes: 1 << 24 };
const DATASET = {
  name: "main",
  guid: "1".repeat(32),
  isReadOnly: false,
  isPlaceholder: false,
  isReceiving: false,
};
const ITEMS = { fromGuid: undefined, toGuid: DATASET.guid, after: undefined, nextId: 1n, properties: [] };

/** The targets of this file. */
export function backupTargets(): readonly FuzzTarget[] {
  const streamOf = (frames: readonly Frame[]): Uint8Array => {
    const writer = new FrameWriter();
    const sealed = frames.map(([type, body]) => writer.add(body).seal(type).slice());
    return concatBytes([streamPreamble(), ...sealed, writer.seal(FrameType.end)]);
  };
  const frames: readonly Frame[] = [
    [BackupFrame.begin, BackupBegin.encode({ ...VOLUME, datasetsCount: 1, storesCount: 1, objectsCount: 0 })],
    [BackupFrame.store, SavedStore.encode({ name: "files", settings: { limitBytes: 9 } })],
    [FrameType.data, streamOf([[FrameType.objectsBegin, ObjectsBegin.encode({ sender: "0".repeat(16) })]])],
    [FrameType.data, NOTHING],
    [BackupFrame.dataset, SavedDataset.encode(DATASET)],
    [FrameType.data, streamOf([[FrameType.itemsBegin, ItemsBegin.encode(ITEMS)]])],
    [FrameType.data, NOTHING],
  ];
  const whole = streamOf(frames);
  const damaged: FuzzTarget = {
    name: "damaged backups",
    weight: 1,
    seeds: [whole],
    isFixedLength: false,
    async feed(input, entropy) {
      const verdict = await verify(input, entropy);
      if (verdict === "accepted" && !equalBytes(input, whole))
        throw new FindingError("a damaged backup passes for whole");
      return verdict;
    },
  };
  const lying = Object.entries(BackupFrame).map(([name, wanted]): FuzzTarget => ({
    name: `${name} frame of a backup`,
    weight: 1,
    seeds: frames.filter(([type]) => type === wanted).map(([, body]) => body),
    isFixedLength: false,
    feed: (input, entropy) =>
      verify(streamOf(frames.map(([type, body]) => [type, type === wanted ? input : body])), entropy),
  }));
  return [damaged, ...lying];
}

async function verify(input: Uint8Array, entropy: number): Promise<Verdict> {
  try {
    await readBackup(piecesOf(input, entropy), undefined, (backup) => backup.read());
    return "accepted";
  } catch (error) {
    if (!isRefusal(error)) throw error;
    return "refused";
  }
}
