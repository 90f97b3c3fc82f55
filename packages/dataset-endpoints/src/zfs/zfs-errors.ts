/*
 * Turns what `zfs` says into errors with a code, and with what people can do about it. The words are those of OpenZFS and of the ZFS of
 * 2010, which differ little.
 */
import { CommandFailedError } from "../commands/running-command.ts";
import { suggestedCommand } from "@holdfast/environment";
import { EndpointError, type EndpointErrorCode } from "../endpoint-error.ts";

interface Trouble {
  readonly words: RegExp;
  readonly code: EndpointErrorCode;
  /** What to do, for the dataset and its newest snapshot whose quoted names are given. */
  readonly advice?: (dataset: string, newest: string) => string;
}

/** How an encrypted dataset is sent decrypted, for a program, a job and the command. */
export const DECRYPT_ADVICE =
  "let the source send it decrypted: `--encrypted decrypt`, or `encrypted: decrypt` in the job or the endpoint";

/** With `receive -s`, OpenZFS has these words for every EINVAL, also for a stream that goes on at another place than the kept one ends. */
export const UNFIT_REST: RegExp = /cannot receive resume stream: kernel modules must be\s+upgraded/;

/** All that a side needs, to send or to receive. The last three are the properties that a copy gets. */
const RIGHTS =
  "hold,release,send,snapshot,bookmark,destroy,receive,create,mount,userprop,readonly,canmount,mountpoint";

/** The first one whose words fit counts. */
const troubles: readonly Trouble[] = [
  {
    words: /modules are not loaded|failed to initialize ZFS library|\/dev\/zfs/,
    code: "ERR_HOLDFAST_ENDPOINT_COMMAND",
    advice: () => "ZFS does not run here; load it with `modprobe zfs`",
  },
  {
    // Nothing can be permitted on a dataset that is still to be made.
    words: /cannot (receive new filesystem stream|create '[^'@#]*'): permission denied/,
    code: "ERR_HOLDFAST_ENDPOINT_REFUSED",
    advice: (dataset) => `run as root, or permit it: zfs allow USER ${RIGHTS} ${parentOf(dataset)}`,
  },
  {
    words: /permission denied|must be superuser|Operation not permitted/i,
    code: "ERR_HOLDFAST_ENDPOINT_REFUSED",
    advice: (dataset) => `run as root, or permit it: zfs allow USER ${RIGHTS} ${dataset}`,
  },
  {
    words: /partially-complete state/,
    code: "ERR_HOLDFAST_ENDPOINT_BUSY",
    advice: (dataset) =>
      `the beginning of another stream is kept there; to discard it: zfs receive -A ${dataset}`,
  },
  {
    words: /has been modified/,
    code: "ERR_HOLDFAST_ENDPOINT_CONFLICT",
    advice: (dataset, newest) =>
      `somebody wrote to it: \`zfs diff ${newest} ${dataset}\` shows what, \`zfs rollback ${newest}\` undoes it`,
  },
  {
    words: /does not\s+match incremental source/,
    code: "ERR_HOLDFAST_ENDPOINT_CONFLICT",
    advice: () => "its newest snapshot is not the one that the stream is built on; the next run plans anew",
  },
  {
    words: /cannot be used to destroy an\s+encrypted|overwrite an\s+unencrypted one/,
    code: "ERR_HOLDFAST_ENDPOINT_CONFLICT",
    advice: (dataset) =>
      `ZFS can't replace a placeholder that has datasets below it if it, or the dataset that comes, is encrypted. Nothing needs to be sent again: 1. \`zfs rename ${dataset} OLD\`; 2. replicate this dataset alone to ${dataset}, with --no-children; 3. \`zfs rename OLD/CHILD ${dataset}/CHILD\` for each one directly below; 4. \`zfs destroy OLD\``,
  },
  {
    words: /raw receive on top of\s+existing unencrypted|IV set guid|encryption key does not match/,
    code: "ERR_HOLDFAST_ENDPOINT_CONFLICT",
    advice: (dataset) =>
      `the copy was made from decrypted streams, without \`zfs send -w\`, and takes no encrypted one. To go on, ${DECRYPT_ADVICE}. To start anew, encrypted: ${wayToStartAnew(dataset)}`,
  },
  {
    words: /key (must be|is not) loaded/,
    code: "ERR_HOLDFAST_ENDPOINT_REFUSED",
    advice: () =>
      "a stream that is not raw needs the keys of the encrypted datasets on both sides: zfs load-key -a",
  },
  {
    words: /embedded data stream\s+feature with encrypted receive/,
    code: "ERR_HOLDFAST_ENDPOINT_CONFLICT",
    advice: () =>
      "the target is encrypted, and the source sends embedded blocks: install this release of Holdfast there",
  },
  {
    words: /destination .*exists|already exists|must specify -F|destination has snapshots/,
    code: "ERR_HOLDFAST_ENDPOINT_CONFLICT",
    advice: (dataset) => `nothing is overwritten; to keep it and start anew: ${wayToStartAnew(dataset)}`,
  },
  {
    words: /out of space|quota exceeded|no space left/i,
    code: "ERR_HOLDFAST_ENDPOINT_FULL",
    advice: () => "free some space, by destroying old snapshots for example, or raise the quota",
  },
  {
    words: UNFIT_REST,
    code: "ERR_HOLDFAST_ENDPOINT_CUT",
    advice: () => "the rest of the stream does not fit the beginning that was kept; the next try plans anew",
  },
  {
    words: /kernel modules must be\s+upgraded/,
    code: "ERR_HOLDFAST_ENDPOINT_REFUSED",
    advice: () => "ZFS says this of any stream that it finds invalid: compare `zfs version` of both sides",
  },
  {
    words: /feature not enabled|pool must be upgraded|must be\s+upgraded to receive/,
    code: "ERR_HOLDFAST_ENDPOINT_REFUSED",
    advice: (dataset) =>
      `the pool has an old format: zpool upgrade ${dataset.replace(/^('?)([^/']*).*$/, "$1$2$1")}`,
  },
  { words: /dataset is busy|is busy|being received/, code: "ERR_HOLDFAST_ENDPOINT_BUSY" },
  {
    words: /incomplete stream|failed to read from stream|checksum mismatch|invalid stream|stream truncated/i,
    code: "ERR_HOLDFAST_ENDPOINT_CUT",
  },
  {
    words:
      /cannot receive new filesystem stream: (.*does not exist|unable to restore to destination)|cannot create '[^'@#]*': (no such pool|parent does not exist)/,
    code: "ERR_HOLDFAST_ENDPOINT_MISSING",
    advice: (dataset) => {
      const above = parentOf(dataset);
      return above.includes("/")
        ? `${above} is gone; the next run makes it again`
        : `import or create the pool ${above}`;
    },
  },
  { words: /does not exist|no such/i, code: "ERR_HOLDFAST_ENDPOINT_MISSING" },
];

/** The error that people and programs can use; other errors are given back as they are. `newest` is the dataset's newest snapshot. */
export function zfsError(error: unknown, dataset: string, newest?: string): unknown {
  if (!(error instanceof CommandFailedError)) return error;
  return saidError(error.result.stderr, error.message, { dataset, newest }, error);
}

/** The error for words of `zfs` about one dataset. */
export function saidError(
  said: string,
  message: string,
  { dataset, newest }: { readonly dataset: string; readonly newest?: string | undefined },
  cause?: unknown,
): EndpointError {
  const trouble = troubles.find(({ words }) => words.test(said));
  const advice = trouble?.advice?.(
    suggestedCommand([dataset]),
    newest === undefined ? "SNAPSHOT" : suggestedCommand([newest]),
  );
  return new EndpointError(
    trouble?.code ?? "ERR_HOLDFAST_ENDPOINT_REFUSED",
    `${inOneLine(message)}${advice === undefined ? "" : ` (${advice})`}`,
    { dataset },
    { cause },
  );
}

function wayToStartAnew(dataset: string): string {
  return dataset.includes("/")
    ? `zfs rename ${dataset} NEW-NAME`
    : `replicate to ${dataset}/NEW-NAME, because the root of a pool cannot be renamed`;
}

/** The dataset above one whose name may be quoted; a pool for itself. */
function parentOf(dataset: string): string {
  return dataset.replace(/\/[^/]*?('?)$/, "$1");
}

/** `zfs` breaks long sentences, and puts each further complaint on a line of its own. */
function inOneLine(message: string): string {
  return message
    .trim()
    .replaceAll(/\s*\n\s*(?=cannot )/g, "; ")
    .replaceAll(/\s*\n\s*/g, " ");
}

/** True if the error says that a dataset, snapshot, tag or bookmark is not there. */
export function isMissing(error: unknown): boolean {
  return error instanceof EndpointError && error.code === "ERR_HOLDFAST_ENDPOINT_MISSING";
}
