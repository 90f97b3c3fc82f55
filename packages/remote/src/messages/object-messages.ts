/* The descriptions of objects and stores on their way to a client. */
import { headersOfLines, linesOfHeaders, type OriginHeaders } from "@holdfast/environment/internal";
import type { CacheStatus, ObjectInfo, ObjectStoreInfo } from "@holdfast/object-store";
import { bool, type Kind, type MessageCodec, openMessage, optional } from "@holdfast/wire-format/internal";
import { anyNumber, leanMessage, listOf, Word } from "./kinds.ts";

type Trouble = CacheStatus["troubles"][number];

const Headers: Kind<OriginHeaders> = {
  kind: `headers(${Word.kind})`,
  pack: (headers) => Word.pack(linesOfHeaders(headers)),
  unpack: (data) => headersOfLines(Word.unpack(data)) ?? {},
};

export const Info: MessageCodec<ObjectInfo> = leanMessage<ObjectInfo>(
  "ObjectInfo",
  {
    name: Word,
    size: anyNumber,
    version: Word,
    modifiedMs: anyNumber,
    contentType: optional(Word),
    headers: optional(Headers),
    sha256: optional(Word),
    // It is one of the member's words.
    reuse: optional(Word as Kind<NonNullable<ObjectInfo["reuse"]>>),
    filledBytes: anyNumber,
  },
  ["contentType", "headers", "sha256", "reuse"],
);

export const StoreInfo: MessageCodec<ObjectStoreInfo> = leanMessage<ObjectStoreInfo>(
  "ObjectStoreInfo",
  {
    name: Word,
    objectsCount: anyNumber,
    filledBytes: anyNumber,
    usedBytes: anyNumber,
    freeBytes: anyNumber,
    limitBytes: optional(anyNumber),
    isCache: bool,
    origin: optional(Word),
  },
  ["limitBytes", "origin"],
);

export const CacheReport: MessageCodec<CacheStatus> = openMessage("CacheStatus", {
  origin: optional(Word),
  limitBytes: optional(anyNumber),
  maxAgeMs: optional(anyNumber),
  usedBytes: anyNumber,
  objectsCount: anyNumber,
  fillersCount: anyNumber,
  fetchingCount: anyNumber,
  waitingCount: anyNumber,
  oldestWaitMs: anyNumber,
  fetchedBytes: anyNumber,
  evictedBytes: anyNumber,
  retriesCount: anyNumber,
  takeOversCount: anyNumber,
  damagedCount: anyNumber,
  troubles: listOf(
    // The reason is one of the member's words.
    openMessage<Trouble>("CacheTrouble", {
      name: Word,
      reason: Word as Kind<Trouble["reason"]>,
      message: Word,
      forMs: anyNumber,
    }),
  ),
});
