/*
 * How people name a side of a replication:
 *
 *   zfs:tank/home                       a dataset of this host, with all below it
 *   btrfs:/mnt/data                     subvolumes of this host
 *   data.hf, data.hf#users              a Holdfast volume, or one of its datasets with all below it
 *   data, data/                         the volume in the folder of a database
 *   ssh://ada@host:22/zfs:tank/home     the same on another host, through its ssh server
 *   tls://client@host:7710/home         what the server at that address gives to this client, or a part of it
 */
import { existsSync } from "node:fs";
import { posix, resolve } from "node:path";
import { devicePath, isNbdUrl } from "@holdfast/block-device/internal";
import { hasSecrets, withoutSecrets } from "@holdfast/environment/internal";
import { isDatasetName } from "@holdfast/item-store/internal";
import { checkStoreName } from "@holdfast/object-store/internal";
import { requirePosix, UsageError } from "@holdfast/text";
import { endsAsFolder, factsOfPath, volumeInFolder } from "@holdfast/volume-node";
import { VOLUME_NAME } from "@holdfast/volume/internal";

/** A side on the host where it is opened. */
export type LocalSide = FileSystemSide | VolumeSide;

/** A Holdfast volume, or a part of one. */
export interface VolumeSide {
  readonly type: "volume";
  readonly url: string;
  /** A dataset; "" for the whole volume. */
  readonly root: string;
  /** For a confined client: the only object stores that it may use. */
  readonly stores?: readonly string[];
}

interface FileSystemSide {
  readonly type: "zfs" | "btrfs";
  /** Dataset or folder. */
  readonly root: string;
}

/** A side, wherever it is. */
export type SideAddress =
  | LocalSide
  | {
      readonly type: "ssh";
      /** `USER@HOST` or `HOST`, as ssh takes it. */
      readonly host: string;
      readonly port: number | undefined;
      readonly side: LocalSide;
    }
  | {
      readonly type: "tls";
      readonly client: string;
      readonly host: string;
      readonly port: number;
      /** Path below the client's side; "" is the whole side. */
      readonly path: string;
    };

const EXAMPLES =
  "zfs:tank/home, btrfs:/mnt/data, data.hf, file:PATH#DATASET, ssh://host/zfs:tank/home, tls://client@host:7710";

const FILE_SYSTEM = /^(zfs|btrfs):(.*)$/s;

const NAME_OF_FILE = /^\/dev\/|[^/]\.\w+$/;

/** Parses the name of a side. @throws UsageError with examples of valid names. */
export function parseSideAddress(text: string): SideAddress {
  refuseSecrets(text);
  const remote = /^(ssh|tls):\/\/([^/]+)(?:\/(.*))?$/s.exec(text);
  if (remote === null) return parseLocalSide(text);
  const [, type, authority = "", rest = ""] = remote;
  const place =
    /^(?:(?<user>[^@\s]+)@)?(?<host>\[[0-9a-fA-F:.]+\]|[^:@\s[\]-][^:@\s[\]]*)(?::(?<port>\d{1,5}))?$/.exec(
      authority,
    )?.groups;
  const port = place?.["port"] === undefined ? undefined : Number(place["port"]);
  if (place?.["host"] === undefined || port === 0 || (port ?? 1) > 65_535)
    throw new UsageError(`"${authority}" is not a host: write it like ${EXAMPLES}`);
  const { user } = place;
  const host = place["host"].replaceAll(/^\[|\]$/g, "");
  if (type === "ssh")
    return {
      type,
      host: user === undefined ? host : `${user}@${host}`,
      port,
      side: parseRemoteSide(rest),
    };
  if (user === undefined || port === undefined)
    throw new UsageError(`"${text}" lacks the client's name or the port: write tls://CLIENT@HOST:PORT`);
  const path = rest.replace(/\/+$/, "");
  if (path !== "" && path.split("/").some((part) => ["", ".", ".."].includes(part)))
    throw new UsageError(`"${rest}" is not a path below the client's side: write it like home/ada`);
  return { type: "tls", client: user, host, port, path };
}

/**
 * Parses the name of a target. A volume cannot be sent to a file system, so for a volume a plain path names a database folder, even a
 * missing one.
 */
export function parseTargetAddress(text: string, source: SideAddress): SideAddress {
  const isOfVolume = source.type === "tls" ? text.endsWith("/") : placeOf(source).side.type === "volume";
  if (!isOfVolume || /^(?:ssh|tls|zfs|btrfs):/.test(text)) return parseSideAddress(text);
  refuseSecrets(text);
  return parseVolumeSide(text, existsSync, (url) => {
    const isBare = url !== "" && devicePath(url) === url && !NAME_OF_FILE.test(url) && !existsSync(url);
    return volumeInFolder(url) ?? volumeBehindSlash(isBare && !endsAsFolder(url) ? `${url}/` : url);
  });
}

/** Reads the name of a side on this host. */
export function parseLocalSide(text: string): LocalSide {
  refuseSecrets(text);
  if (!FILE_SYSTEM.test(text))
    return parseVolumeSide(
      text,
      (path) => existsSync(path) && factsOfPath(path)?.isDirectory() !== true,
      volumeOfDatabase,
    );
  requirePosix(
    "a side of ZFS or btrfs on this host",
    "it needs their commands; reach one on another host by ssh://",
  );
  return parseFileSystemSide(text);
}

function parseFileSystemSide(text: string): FileSystemSide {
  const [, type, root = ""] = FILE_SYSTEM.exec(text) ?? [];
  if (root === "") throw new UsageError(`"${text}" names nothing: write it like ${EXAMPLES}`);
  if (type === "btrfs" && !root.startsWith("/"))
    throw new UsageError(`"${text}" has no absolute path: write it like btrfs:/mnt/data`);
  return { type: type === "zfs" ? "zfs" : "btrfs", root };
}

/** A side as people write it. */
export function sideText(side: LocalSide): string {
  if (side.type !== "volume") return `${side.type}:${side.root}`;
  if (side.root !== "") return `${side.url}#${side.root}`;
  return side.url.includes("#") ? `${side.url}#` : side.url;
}

/** The side with the absolute path of its volume, if it has one. A relative path begins in `folder`. */
export function absoluteSide<T extends SideAddress>(side: T, folder: string = "."): T {
  const path = side.type === "volume" ? devicePath(side.url) : undefined;
  return path === undefined ? side : { ...side, url: resolve(folder, path) };
}

/** The side that a client is confined to, with the object stores that it may use. A part of a volume has none unless they are listed. */
export function withStores(side: LocalSide, stores: readonly string[] | undefined): LocalSide {
  if (stores === undefined)
    return side.type === "volume" && side.root !== "" ? { ...side, stores: [] } : side;
  if (side.type !== "volume")
    throw new UsageError(`${sideText(side)} is not a volume, so it has no object stores`);
  for (const store of stores) checkStoreName("a store", store);
  return { ...side, stores };
}

/** No side takes a password. Its name reaches the state of its job, reports and the command line of ssh. */
function refuseSecrets(text: string): void {
  if (
    !hasSecrets(text) ||
    isLongUser(text) ||
    (!text.includes("//") && existsSync(text.replace(/#[^#]*$/, "")))
  )
    return;
  throw new UsageError(
    `"${withoutSecrets(text)}" has a password or a key, which no side takes: ssh uses its own keys, tls:// takes --key-file, and nbds:// takes tls-psk-file`,
  );
}

/** A long name of a user or a client is hidden in errors as if it were a token, but it is allowed. */
function isLongUser(text: string): boolean {
  const rest = text.replace(/^(ssh|tls):\/\/[\w.-]+@/, "$1://");
  return !hasSecrets(rest);
}

/** As in other URLs of ssh, a plain path is absolute unless it begins with "~/". The other end starts in the home folder. */
function parseRemoteSide(text: string): LocalSide {
  if (FILE_SYSTEM.test(text)) {
    refuseSecrets(text);
    return parseFileSystemSide(text);
  }
  const side = parseVolumeSide(text, (path) => path.startsWith("dev/"), volumeBehindSlash);
  if (devicePath(side.url) !== side.url) return side;
  return { ...side, url: side.url.startsWith("~/") ? side.url.slice(2) : posix.resolve("/", side.url) };
}

function volumeBehindSlash(url: string): string {
  return endsAsFolder(devicePath(url) ?? "") ? `${url}${VOLUME_NAME}` : url;
}

/** A folder without a volume may be a file system that lacks its "zfs:" or "btrfs:". */
function volumeOfDatabase(url: string): string {
  const path = volumeInFolder(url);
  return path !== undefined && existsSync(path) ? path : url;
}

/** A bare "tank/home" more likely lacks its "zfs:" than it names a new volume: a plain path must have an extension, or exist. */
function parseVolumeSide(
  text: string,
  exists: (path: string) => boolean,
  volumeOf: (url: string) => string,
): VolumeSide {
  const [, named = text, root = ""] = /^(.*)#([^#]*)$/s.exec(text) ?? [];
  const url = volumeOf(named);
  const path = devicePath(url);
  const isVolume =
    path === undefined ? isNbdUrl(url) : path !== url || NAME_OF_FILE.test(path) || exists(path);
  if (!isVolume || path === "") {
    const advice = /^\.{0,2}\//.test(named) ? "there is no database at this path; write a side" : "write it";
    const isLocalPath = volumeOf === volumeOfDatabase && path === url && url !== "";
    const missing = isLocalPath && !existsSync(url) ? "does not exist, and " : "";
    throw new UsageError(`"${text}" ${missing}is not a side of a replication: ${advice} like ${EXAMPLES}`);
  }
  if (root !== "" && !isDatasetName(root))
    throw new UsageError(
      `"${root}" cannot name a dataset${root.includes("@") ? ": choose snapshots with --snapshots" : ""}`,
    );
  return { type: "volume", url, root };
}

/** Path of one side of this host below another; undefined if it lies elsewhere, and "" for the same place. */
export function pathWithin(side: LocalSide, outer: LocalSide): string | undefined {
  if (side.type !== outer.type || side.root.split("/").includes("..")) return undefined;
  if (side.type === "volume" && outer.type === "volume" && absoluteSide(side).url !== absoluteSide(outer).url)
    return undefined;
  const [inside, limit] = [side, outer].map(({ root }) => `${root.replace(/\/+$/, "")}/`) as [string, string];
  if (limit === "/") return inside.slice(0, -1).replace(/^\//, "");
  return inside.startsWith(limit) ? inside.slice(limit.length, -1) : undefined;
}

/** Where the target lies within the source, as in "tank" to "tank/backup"; undefined if it does not, or is on another host. */
export function targetWithin(source: SideAddress, target: SideAddress): string | undefined {
  if (source.type === "tls" || target.type === "tls") return undefined;
  const [from, to] = [placeOf(source), placeOf(target)];
  return from.host === to.host && from.port === to.port
    ? pathWithin(to.side, from.side) || undefined
    : undefined;
}

function placeOf(address: Exclude<SideAddress, { readonly type: "tls" }>): {
  readonly host?: string;
  readonly port?: number | undefined;
  readonly side: LocalSide;
} {
  return address.type === "ssh" ? address : { side: address };
}
