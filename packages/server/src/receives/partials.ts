import {
  PARTIALS_PER_MESSAGE,
  PartialsReply,
  type ReceiveState,
  ReceiveTable,
} from "@holdfast/volume/internal";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import { stateOf } from "./staging.ts";

/** Answers a request for the streams that can be resumed. */
export async function answerPartials(trees: VolumeTrees, from: bigint): Promise<Uint8Array> {
  const partials: ReceiveState[] = [];
  for await (const record of new ReceiveTable(trees.datasets).all(from)) {
    const isResumable =
      record.restore === undefined && (await trees.datasets.get(record.dataset))?.isReceiving === true;
    if (isResumable && partials.push(await stateOf(trees, record)) === PARTIALS_PER_MESSAGE) break;
  }
  return PartialsReply.encode({ partials });
}
