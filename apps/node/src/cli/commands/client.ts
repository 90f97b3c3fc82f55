/* `holdfast client`: edits a file of clients. It keeps the comments, and replaces the file atomically. */
import { existsSync } from "node:fs";
import { chown, realpath, stat, writeFile } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { OWNER_MODE, suggestedCommand, withoutSecrets, utf8 } from "@holdfast/environment/internal";
import { open, rename, rm, syncFile } from "@holdfast/host/internal";
import { checkRights, CLIENTS_MAX, type WrittenRights } from "@holdfast/remote";
import { readSettingsText } from "@holdfast/replication-jobs";
import { FileError, NotFoundError, parseCount, tableOr, UsageError } from "@holdfast/text";
import { makeClientKey } from "@holdfast/volume-node";
import { type Document, isMap, parseDocument, YAMLMap } from "yaml";
import { type ListedClient, parseClients, withKey } from "../clients/clients-file.ts";
import { print, printedWarnings } from "../output/output.ts";

/** The options of each command. */
export interface ClientFlags {
  readonly json?: boolean;
}

/** The options of `add`. */
export interface AddFlags extends ClientFlags, WrittenRights {
  readonly connections?: string;
}

interface Named {
  readonly path: string;
  readonly name: string;
}

/**
 * The parsed YAML of a file of clients while it is being edited. `entries` has the YAML nodes of the clients, in the
 * order of `listed`.
 */
interface Draft {
  readonly document: Document;
  readonly entries: YAMLMap;
  readonly listed: readonly ListedClient[];
}

/** Generates a key and adds the client to the file. */
export async function runClientAdd({ path, name }: Named, flags: AddFlags): Promise<void> {
  const { read, write, manage, json = false } = flags;
  const key = makeClientKey(name);
  checkRights("--read", read);
  checkRights("--write", write);
  checkRights("--manage", manage);
  if (read.length + write.length + manage.length === 0)
    throw new UsageError(
      'a key without rights can do nothing: add "--read main" or "--write main", for example',
    );
  const connections =
    flags.connections === undefined
      ? undefined
      : parseCount("--connections", flags.connections, { least: 1, most: CLIENTS_MAX });
  const keyFile = keyFileOf({ path, name });
  await edit(path, async ({ document, entries, listed }) => {
    if (listed.some((client) => client.name === name))
      throw new UsageError(
        `${path} already has a client "${name}": edit its rights there, or revoke it first`,
      );
    await writeFile(keyFile, `${key}\n`, { flag: "wx", mode: OWNER_MODE, flush: true }).catch(
      (cause: unknown) => {
        throw new FileError("write", keyFile, cause);
      },
    );
    // After "sudo holdfast client add", a member that runs as the file's owner must be able to read the key.
    if (process.getuid?.() === 0 && existsSync(path)) {
      const { uid, gid } = await stat(path);
      await chown(keyFile, uid, gid);
    }
    const list = (rights: readonly string[]): unknown =>
      rights.length === 0 ? undefined : document.createNode(rights, { flow: true });
    entries.add(
      document.createPair(name, {
        "key-file": `${name}.key`,
        read: list(read),
        write: list(write),
        manage: list(manage),
        connections,
      }),
    );
  });
  await print(json, { name, keyFile, read, write, manage }, [
    `added "${name}"; give its program the key in ${keyFile}`,
  ]);
}

/** Removes a client, and the key file that `add` has made for it. */
export async function runClientRevoke({ path, name }: Named, { json = false }: ClientFlags): Promise<void> {
  const { keyFile } = await edit(path, async ({ entries, listed }) => {
    const client = listed.find((each) => each.name === name);
    if (client === undefined)
      throw new NotFoundError(`${path} has no client ${JSON.stringify(withoutSecrets(name))}`);
    entries.items.splice(listed.indexOf(client), 1);
    return client;
  });
  if (keyFile === keyFileOf({ path, name })) await rm(keyFile, { force: true });
  await print(json, { name, revoked: true }, [`revoked "${name}" for the members that read ${path}`]);
}

/** Lists the clients. It fails on any file that a member would reject. */
export async function runClientList(path: string, { json = false }: ClientFlags): Promise<void> {
  const clients = parseClients(path, await readSettingsText(path));
  for (const client of clients) await withKey(client, printedWarnings(json));
  const rows = clients.map(({ name, read, write, manage, connections }) => [
    name,
    read.join(" ") || "-",
    write.join(" ") || "-",
    manage.join(" ") || "-",
    String(connections),
  ]);
  await print(
    json,
    { clients },
    tableOr("no clients", ["CLIENT", "READ", "WRITE", "MANAGE", "CONNECTIONS"], rows),
  );
}

function keyFileOf({ path, name }: Named): string {
  return resolve(dirname(path), `${name}.key`);
}

/**
 * Changes the file of clients by writing `PATH.lock` and renaming it over the file. Creating that file exclusively also
 * locks out other commands, so a concurrent `add` cannot bring a revoked client back.
 */
async function edit<T>(path: string, change: (draft: Draft) => Promise<T>): Promise<T> {
  const target = existsSync(path) ? await realpath(path) : path;
  const next = `${target}.lock`;
  const file = await open(next, "wx").catch((cause: unknown) => {
    throw new FileError(
      "write",
      path,
      existsSync(next)
        ? `another command is changing it; if none runs, remove ${suggestedCommand([next])}`
        : cause,
    );
  });
  try {
    const former = existsSync(target) ? await stat(target) : undefined;
    const draft = draftOf(path, former === undefined ? "" : await readSettingsText(path));
    if (former !== undefined) {
      await file.chmod(former.mode & 0o777);
      // The rewritten file of clients keeps its owner. Otherwise a member might be unable to read it, and would go on
      // accepting a revoked key.
      await file.chown(former.uid, former.gid);
    }
    const result = await change(draft);
    await file.writeFile(utf8.encode(draft.document.toString({ flowCollectionPadding: false })));
    await syncFile(file);
    await rename(next, target);
    return result;
  } catch (error) {
    await rm(next, { force: true });
    throw error;
  } finally {
    await file.close();
  }
}

function draftOf(path: string, text: string): Draft {
  const document: Document = parseDocument(text);
  const listed = document.contents === null ? [] : parseClients(path, text);
  const found = document.get("clients");
  const entries = isMap(found) && listed.length > 0 ? found : new YAMLMap();
  document.set("clients", entries);
  return { document, entries, listed };
}
