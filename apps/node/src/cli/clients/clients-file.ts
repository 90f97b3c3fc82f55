/*
 * The clients of `holdfast run --clients`, in a YAML file:
 *
 *   clients:
 *     shop:
 *       key-file: shop.key
 *       read: [prices]
 *       write: [main, "store:images", "lock:shop/*"]
 *
 * It holds no secret. A relative path begins where the file is.
 */
import { dirname, resolve } from "node:path";
import { checkText, type Logger } from "@holdfast/environment/internal";
import { type AllowedClient, CLIENT_CHECKS, CLIENTS_PER_KEY, parseClientKey } from "@holdfast/remote";
import { type ClientFields, clientsIn, readKeyFile, SettingsFile } from "@holdfast/replication-jobs";
import { UsageError } from "@holdfast/text";

/** One entry of the file. */
export interface ListedClient extends Required<Omit<AllowedClient, "key">> {
  readonly name: string;
  readonly keyFile: string;
}

const CLIENT_FIELDS = ["read", "write", "manage", "connections"];

/** @throws UsageError with the line of an error. An empty file is an error, since an editor may be writing it. */
export function parseClients(path: string, text: string): readonly ListedClient[] {
  const file = new SettingsFile(path, text);
  const clients = file.fieldsOf(file.contents, "the file", ["clients"]).get("clients");
  if (clients === undefined || file.valueOf(clients) === undefined) return [];
  return Array.from(clientsIn(file, clients, CLIENT_FIELDS), (client) =>
    readEntry(file, client, dirname(path)),
  );
}

/** An entry with its key. @throws FileError, UsageError or RangeError. */
export async function withKey(
  { name, keyFile, ...rights }: ListedClient,
  log: Pick<Logger, "warn">,
): Promise<AllowedClient> {
  const key = await readKeyFile(keyFile, { log, maker: "holdfast client add" });
  const owner = parseClientKey(keyFile, key).name;
  if (owner !== name) throw new UsageError(`${keyFile} has the key of "${owner}", not that of "${name}"`);
  return { key, ...rights };
}

function readEntry(file: SettingsFile, { name, fields }: ClientFields, folder: string): ListedClient {
  const take = <T>(field: string, check: (name: string, value: unknown) => void, otherwise: T): T => {
    const given = fields.get(field);
    const value = (given && file.valueOf(given)) ?? otherwise;
    file.readAt(given?.value, () => check(field, value));
    // The check has accepted it.
    return value as T;
  };
  return {
    name,
    keyFile: resolve(folder, take("key-file", checkText, `${name}.key`)),
    read: take<string[]>("read", CLIENT_CHECKS.read, []),
    write: take<string[]>("write", CLIENT_CHECKS.write, []),
    manage: take<string[]>("manage", CLIENT_CHECKS.manage, []),
    connections: take("connections", CLIENT_CHECKS.connections, CLIENTS_PER_KEY),
  };
}
