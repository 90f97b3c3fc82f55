/*
 * The entry point for the other packages of this repository. It also exports undocumented names, which any release may
 * change.
 */
export { type Codec, codecOf, DecodingError, encodeWith, type Encoding } from "./values/codecs.ts";
export { checkStep, incrementTogether } from "./calls/counters.ts";
export * from "./values/decoding.ts";
export type { Snapshot } from "./handles/snapshot.ts";
export * from "./handles/catalog.ts";
export * from "./handles/item-catalog.ts";
export * from "./handles/across.ts";
export * from "./handles/any-dataset.ts";
export * from "./handles/dataset.ts";
export * from "./handles/guard.ts";
export { changesOf, HANDLES, stepsOf } from "./handles/handle.ts";
export { keyCallsOf, partOf } from "./handles/item-calls.ts";
export * from "./handles/member-items.ts";
export { type DatasetReadView, takeReadView } from "./calls/dataset-read-view.ts";
export { type PresentItems, readPresent } from "./calls/present-items.ts";
export { Expectation, expectationOf, type Expected } from "./values/expectation.ts";
export { encodeUserJson, parseJson } from "./values/json.ts";
export { getterOf, hasHiddenFields, isPlain, kindOf } from "./values/kinds.ts";
export { checkAwaited, type FieldPath, isThenable, placeOf } from "./values/slips.ts";
export * from "./calls/call-procedure.ts";
export * from "./calls/lane-writes.ts";
export type * from "./values/item-types.ts";
export type { DatasetStore } from "./handles/dataset-store.ts";
export { mistakeInCounting } from "./mistakes/counting.ts";
export { mistakeInDuration, mistakeInLifetime } from "./mistakes/lifetimes.ts";
export { type Mistake, refusalOf } from "./mistakes/mistake.ts";
export { type GivenRange, missingValueIn, mistakeInRange } from "./mistakes/ranges.ts";
