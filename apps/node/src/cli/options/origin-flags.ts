/* The origin that a user names on the command line, with its credentials. */
import type { Origin } from "@holdfast/environment";
import { UsageError } from "@holdfast/text";
import { openOrigin } from "@holdfast/volume-node";

/** `--origin`, `--header` and `--ca-file`. */
export interface OriginFlags {
  readonly origin?: string;
  readonly header?: readonly string[];
  readonly caFile?: string;
}

/** Runs `use` with the named origin, or with undefined if none is named. */
export async function withOrigin<T>(
  { origin: address, header = [], caFile }: OriginFlags,
  use: (origin: Origin | undefined) => Promise<T>,
): Promise<T> {
  if (address === undefined) {
    // Every member can change the stored address, so it must not decide where credentials go.
    if (header.length > 0 || caFile !== undefined)
      throw new UsageError("--header and --ca-file need --origin, the address that they are meant for");
    return use(undefined);
  }
  const lines = (await Promise.all(header.map(linesOf))).flat();
  const origin = openOrigin(address, {
    ...(header.length === 0 ? {} : { headers: Object.fromEntries(lines.map(parseHeader)) }),
    ...(caFile === undefined ? {} : { caFile }),
  });
  try {
    return await use(origin);
  } finally {
    await origin.close?.();
  }
}

async function linesOf(word: string): Promise<readonly string[]> {
  if (!word.startsWith("@")) return [word];
  const { readSettingsText } = await import("@holdfast/replication-jobs");
  return (await readSettingsText(word.slice(1))).split("\n").filter((line) => line.trim() !== "");
}

function parseHeader(line: string): readonly [name: string, value: string] {
  const [, name, value] = /^([\w.-]+):([\t -~]+)$/.exec(line) ?? [];
  // The line may be a secret, so it is not repeated.
  if (name === undefined || value === undefined)
    throw new UsageError('--header takes "NAME: VALUE" in ASCII, or @FILE with such lines');
  return [name, value.trim()];
}
