/*
 * The sender's epoch of tokens in a stream of items (K11). It travels among the properties, so that receivers of release 0.2 read the stream.
 *
 * A receiver raises its epoch to the time of the snapshot anyway. So only a later epoch is sent.
 */
import { RECEIVED_EPOCH_MAX } from "@holdfast/volume/internal";

/** A property of a dataset. */
export interface Property {
  readonly name: string;
  readonly value: string;
}

const NAME = "holdfast:token-epoch";

/** The property that carries the token epoch. Empty unless the epoch is later than the snapshot's time. */
export function tokenEpochProperties(tokenEpoch: bigint, createdMs: number): readonly Property[] {
  return tokenEpoch > createdMs ? [{ name: NAME, value: String(tokenEpoch) }] : [];
}

/**
 * Separates the epoch from the user's properties. A replica of release 0.2 has kept its source's epoch as a user property, so its stream
 * may carry two.
 */
export function splitTokenEpoch(properties: readonly Property[]): {
  readonly tokenEpoch: bigint;
  readonly user: readonly Property[];
} {
  let tokenEpoch = 0n;
  const user: Property[] = [];
  for (const property of properties) {
    const epoch = epochOf(property);
    if (epoch === undefined) user.push(property);
    else if (epoch > tokenEpoch) tokenEpoch = epoch;
  }
  return { tokenEpoch, user };
}

function epochOf({ name, value }: Property): bigint | undefined {
  const isEpoch = name === NAME && /^\d{1,13}$/.test(value) && BigInt(value) <= RECEIVED_EPOCH_MAX;
  return isEpoch ? BigInt(value) : undefined;
}
