/*
 * The clients of `holdfast replicate serve`, in a YAML file:
 *
 *   listen: tls://0.0.0.0:7710
 *   clients:
 *     web-1:
 *       key-file: /etc/holdfast/keys/web-1
 *       side: zfs:backup/hosts/web-1
 *       rights: write
 *
 * A client gets its side and nothing else of this host. Two clients whose sides lie within each other are refused: each of them would
 * find its copies changed by the other.
 */
import { dirname, resolve } from "node:path";
import { type ClientFields, clientsIn } from "../client-list.ts";
import { type FieldPair, type Fields, readSettingsText, SettingsFile, startOf } from "../settings-file.ts";
import { absoluteSide, type LocalSide, parseLocalSide, withStores } from "./side-address.ts";
import { readSideSettings, SIDE_FIELDS, type SideSettings } from "./side-settings.ts";

/** An allowed client. */
export interface ClientEntry {
  readonly name: string;
  readonly keyFile: string;
  readonly side: LocalSide;
  /** Absent if the file has none. */
  readonly settings?: SideSettings;
  readonly rights: "read" | "write";
}

/** The contents of the file. */
export interface ClientsFile {
  readonly listen: string;
  readonly clients: readonly ClientEntry[];
}

/** A client is always confined. */
const SETTING_FIELDS = SIDE_FIELDS.filter((field) => field !== "confine");

const CLIENT_FIELDS = ["side", "rights", "stores", ...SETTING_FIELDS];

/** The default address is on loopback, which is safe for a first trial. */
const DEFAULT_LISTEN = "tls://127.0.0.1:7710";

/** Reads the file. @throws UsageError with the line of the error; FileError if the file is missing. */
export async function readClientsFile(path: string): Promise<ClientsFile> {
  const file = new SettingsFile(path, await readSettingsText(path));
  const top = file.fieldsOf(file.contents, "the file", ["listen", "clients"]);
  const clients = top.get("clients");
  if (clients === undefined)
    throw file.failure(0, 'there are no clients: write "clients:", and a name for each below it');
  const listen = top.get("listen");
  const entries = Array.from(clientsIn(file, clients, CLIENT_FIELDS), (client) => ({
    pair: client.pair,
    entry: readClient(file, client, dirname(path)),
  }));
  for (const [index, { entry, pair }] of entries.entries()) {
    const rival = entries.slice(0, index).find((other) => overlap(other.entry.side, entry.side))?.entry;
    if (rival !== undefined)
      throw file.failure(startOf(pair.key), `the sides of "${entry.name}" and "${rival.name}" overlap`);
  }
  return {
    listen: listen === undefined ? DEFAULT_LISTEN : wordOf(file, top, "listen", listen),
    clients: entries.map(({ entry }) => entry),
  };
}

function readClient(file: SettingsFile, { name, pair, fields }: ClientFields, folder: string): ClientEntry {
  if (!/^[\w.-]{1,64}$/.test(name))
    throw file.failure(
      startOf(pair.key),
      `"${name}" is not a valid client name: use letters, digits, dots, dashes and underscores`,
    );
  const rights = fields.has("rights") ? wordOf(file, fields, "rights", pair) : "write";
  if (rights !== "read" && rights !== "write")
    throw file.failure(
      startOf(fields.get("rights")?.value),
      `rights of "${name}" are read or write, not "${rights}"`,
    );
  const text = wordOf(file, fields, "side", pair);
  const named = file.readAt(fields.get("side")?.value, () => absoluteSide(parseLocalSide(text), folder));
  const side = readStores(file, fields.get("stores"), named);
  // As in most configurations, a relative path begins where the file is.
  return {
    name,
    keyFile: resolve(folder, wordOf(file, fields, "key-file", pair)),
    side,
    rights,
    ...readSettings(file, fields, side),
  };
}

function readSettings(file: SettingsFile, fields: Fields, side: LocalSide): Pick<ClientEntry, "settings"> {
  const given = SETTING_FIELDS.flatMap((field) => {
    const pair = fields.get(field);
    // An empty field is an error, which its parser reports.
    return pair === undefined ? [] : [[field, file.valueOf(pair) ?? ""] as const];
  });
  if (given.length === 0) return {};
  const settings = readSideSettings(side, Object.fromEntries(given), (field, problem, cause) =>
    file.failure(startOf(fields.get(field)?.key), `${field}: ${problem}`, cause),
  );
  return { settings };
}

function readStores(file: SettingsFile, field: FieldPair | undefined, side: LocalSide): LocalSide {
  if (field === undefined) return withStores(side, undefined);
  const stores = file.valueOf(field);
  if (!Array.isArray(stores)) throw file.failure(startOf(field.key), "stores must be a list, like [files]");
  return file.readAt(field.value, () => withStores(side, stores));
}

function wordOf(file: SettingsFile, fields: Fields, name: string, owner: FieldPair): string {
  const field = fields.get(name);
  if (field === undefined) throw file.failure(startOf(owner.key), `"${name}" is missing here`);
  const value = file.valueOf(field);
  if (typeof value !== "string" || value === "")
    throw file.failure(startOf(field.key), `${name} must be text`);
  return value;
}

function overlap(a: LocalSide, b: LocalSide): boolean {
  if (a.type !== b.type) return false;
  if (a.type === "volume" && b.type === "volume" && a.url !== b.url) return false;
  const [one, other] = [a, b].map(({ root }) => `${root.replace(/\/+$/, "")}/`) as [string, string];
  return one === "/" || other === "/" || one.startsWith(other) || other.startsWith(one);
}
