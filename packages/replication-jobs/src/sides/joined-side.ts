/*
 * Decides which side an ssh client gets. A key in `authorized_keys` with a forced command confines its owner: ssh starts that command,
 * and passes the client's request in SSH_ORIGINAL_COMMAND.
 */
import { realpath } from "node:fs/promises";
import { posix } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { unlessError } from "@holdfast/environment/internal";
import { UsageError } from "@holdfast/text";
import { type LocalSide, parseLocalSide, pathWithin, sideText, withStores } from "./side-address.ts";
import { readSideSettings, SIDE_FIELDS, type SideField, type SideSettings } from "./side-settings.ts";

/** The meeting to join, and the requested side. */
export interface JoinRequest {
  /** 32 hexadecimal digits. */
  readonly meeting: string;
  readonly side: LocalSide;
}

/** The arguments of this process. */
export interface JoinWords {
  readonly meeting: string | undefined;
  /** The side's name in base64url. */
  readonly side: string | undefined;
  /** The side that the owner of the key is confined to. */
  readonly only: string | undefined;
  /** The object stores of that side that the owner may use. */
  readonly stores?: readonly string[] | undefined;
  /** The settings that the client asks for: JSON in base64url. */
  readonly settings?: string | undefined;
  /** The settings that this host has for the key, by their fields. */
  readonly ownSettings?: Readonly<Partial<Record<SideField, unknown>>> | undefined;
}

/**
 * Parses the client's request.
 *
 * @param originalCommand - The command that the client requested, if ssh started a forced command instead.
 * @throws UsageError if the requested side is outside the allowed one.
 */
export function readJoinRequest(words: JoinWords, originalCommand: string | undefined): JoinRequest {
  const meeting = words.meeting ?? wordAfter("--meeting", originalCommand);
  const name = words.side ?? wordAfter("--side", originalCommand);
  if (meeting === undefined || !/^[0-9a-f]{32}$/.test(meeting) || name === undefined)
    throw new UsageError('this command is started by ssh, for "holdfast replicate" on another host');
  if (words.stores !== undefined && words.only === undefined) throw new UsageError("--store needs --only");
  const side = parseLocalSide(Buffer.from(name, "base64url").toString());
  if (words.only !== undefined && pathWithin(side, parseLocalSide(words.only)) === undefined)
    throw new UsageError(`this key is confined to ${words.only}, and ${sideText(side)} lies outside of it`);
  // The client's own spelling might lead elsewhere, through a link and "..".
  const limit = words.only === undefined ? undefined : withStores(parseLocalSide(words.only), words.stores);
  return { meeting, side: limit?.type === "volume" ? { ...limit, root: side.root } : side };
}

/**
 * How the side is set up. A client that may start any command gets what it asks for. For one whose key has a command of its own, that
 * command decides.
 *
 * @throws UsageError if such a client asks for something else.
 */
export function readJoinSettings(
  words: JoinWords,
  side: LocalSide,
  originalCommand: string | undefined,
): SideSettings {
  const own = readSideSettings(side, words.ownSettings ?? {}, settingFailure);
  const asked = readSideSettings(
    side,
    decodeSettings(words.settings ?? wordAfter("--settings", originalCommand)),
    settingFailure,
  );
  if ("run-with" in asked) throw new UsageError("a client cannot choose the programs that this host starts");
  if (words.meeting !== undefined && words.only === undefined) return { ...asked, ...own };
  const refused = SIDE_FIELDS.find((field) => field in asked && !isDeepStrictEqual(asked[field], own[field]));
  if (refused === undefined) return own;
  throw new UsageError(
    `this key is confined, so this host decides on "${refused}": add ${optionOf(refused)} to its command in authorized_keys`,
  );
}

function decodeSettings(word: string | undefined): object {
  if (word === undefined) return {};
  try {
    return { ...(JSON.parse(Buffer.from(word, "base64url").toString()) as object) };
  } catch (cause) {
    throw new UsageError("the client's settings are not JSON", { cause });
  }
}

function settingFailure(field: SideField, problem: string, cause?: unknown): Error {
  return new UsageError(`${optionOf(field)}: ${problem}`, { cause });
}

function optionOf(field: SideField): string {
  return field === "properties" ? "--property" : `--${field}`;
}

function wordAfter(option: string, command: string | undefined): string | undefined {
  const words = command?.split(" ") ?? [];
  const place = words.indexOf(option);
  return place < 0 ? undefined : words[place + 1];
}

/** Folders in which btrfs sides keep snapshots. */
const SNAPSHOT_FOLDERS: ReadonlySet<string> = new Set([".received", ".holdfast", ".snapshots"]);

/**
 * Refuses a folder whose links lead outside the allowed side. Links in snapshots may come from the client itself, and may change while
 * it is connected, so a side must not begin in a snapshot.
 *
 * @throws UsageError
 */
export async function checkConfined(side: LocalSide, only: string): Promise<void> {
  if (side.type !== "btrfs") return;
  const limit = parseLocalSide(only);
  const parts = pathWithin(side, limit)?.split("/") ?? [];
  const [place, outer] = await Promise.all([realPlace(side.root), realPlace(limit.root)]);
  const isInside = pathWithin({ type: "btrfs", root: place }, { type: "btrfs", root: outer }) !== undefined;
  if (!isInside || parts.some((part) => SNAPSHOT_FOLDERS.has(part)))
    throw new UsageError(`this key is confined to ${only}, and btrfs:${side.root} leads out of it`);
}

/** A folder without links; one that is missing is where it would be made. */
async function realPlace(path: string): Promise<string> {
  return (
    (await unlessError(realpath(path), "ENOENT")) ??
    posix.join(await realPlace(posix.dirname(path)), posix.basename(path))
  );
}
