/* The options of `holdfast object`, `cache`, `fill`, `serve` and `mount`. The implementations are loaded on demand. */
import { DEFAULT_LISTEN_ADDRESS } from "@holdfast/volume-node";
import { type Command, Option } from "commander";
import {
  logLevelOption,
  parseWait,
  repeatable,
  SERVER_WAIT_MS,
  URL_TEXT,
} from "../options/common-options.ts";
import type { ServiceCommand } from "../reach/lasting-service.ts";
import type { OriginFlags } from "../options/origin-flags.ts";
import type { StoreCommand, StoresCommand } from "../reach/with-stores.ts";
import type { WarmFlags } from "./cache-warm.ts";
import type { CreateFlags } from "./cache.ts";
import type { MountFlags } from "./mount.ts";
import type { ListFlags, RemoveFlags } from "./object-names.ts";
import type { GetFlags, PutFlags } from "./object-transfer.ts";
import type { ServeFlags } from "./serve.ts";

interface Flags {
  readonly wait?: string;
  readonly listen: string;
  readonly quiet?: boolean;
  readonly yes?: boolean;
  readonly json?: boolean;
}

interface ServiceFlags extends Flags {
  readonly vote: boolean;
  readonly name?: string;
  readonly logLevel: string;
}

/** Adds a command whose first argument is the volume. */
type AddCommand = (name: string, description: string) => Command;

const STORE_TEXT = "name of the store";
const CACHE_TEXT = "name of the cache";
const NAME_TEXT = "name of the object, 1 to 1024 bytes";
const ORIGIN_TEXT = "https://HOST/PATH/, s3://BUCKET/PREFIX/, a directory, or volume:URL#STORE";

const OBJECT_HELP = `
Examples:
  holdfast object put ./volume.hf models llama.gguf ./llama.gguf
  tar c /srv | holdfast object put ./volume.hf backups srv.tar
  holdfast object get ./volume.hf backups srv.tar | tar t`;

const CACHE_HELP = `
Example:
  holdfast cache create ./volume.hf models --origin https://example.org/models/ --limit 200G
  holdfast object get ./volume.hf models llama.gguf ./llama.gguf`;

const SERVE_HELP = `
Example:
  holdfast serve ./volume.hf models --http 127.0.0.1:8080 &
  curl -O http://127.0.0.1:8080/models/llama.gguf

It asks for no credentials: every client that reaches the address can read the served stores.`;

/** Adds the commands on objects to the program. */
export function addObjectCommands(program: Command): void {
  const object = program
    .command("object")
    .description("store, read, list and delete objects of any size")
    .addHelpText("after", OBJECT_HELP);
  const cache = program
    .command("cache")
    .description("manage stores that fetch their objects from an origin")
    .addHelpText("after", CACHE_HELP);
  addTransfers(under(object));
  addNameCommands(under(object));
  addCacheCommands(under(cache));
  for (const command of [...object.commands, ...cache.commands])
    command
      .option("--wait <seconds>", "time limit for each wait; default 15 for a server, never for an origin")
      .option("--listen <address>", "where to listen if this command has to serve", DEFAULT_LISTEN_ADDRESS)
      .option("--json", "print JSON");
  addServices(under(program));
}

function addTransfers(add: AddCommand): void {
  add("put", "store a file or standard input; a missing store is created")
    .argument("<store>", STORE_TEXT)
    .argument("<name>", NAME_TEXT)
    .argument("[file]", 'path; default "-", standard input')
    .option("--content-type <type>", "media type, such as application/json")
    .option("--sha256 <digest>", 'refuse other content, and keep the digest; "auto" computes it')
    .addOption(new Option("--if-absent", "fail if the object exists").conflicts("ifVersion"))
    .option("--if-version <version>", "fail unless the object has this version")
    .addOption(new Option("--append", "add to the end of the object").conflicts(["sha256", "ifAbsent"]))
    .option("--quiet", "show no progress and no summary")
    .action(
      async (url: string, store: string, name: string, path: string | undefined, flags: Flags & PutFlags) =>
        (await import("./object-transfer.ts")).runObjectPut(
          storeCommand(url, store, flags),
          { name, path },
          flags,
        ),
    );
  add("get", "write an object to standard output or to a file")
    .argument("<store>", STORE_TEXT)
    .argument("<name>", NAME_TEXT)
    .argument("[file]", 'path, replaced when the object is complete; default "-", standard output')
    .option("--range <range>", "only the bytes FIRST-LAST (both included), FIRST-, or the last -COUNT")
    .option("--if-version <version>", "fail unless the object has this version")
    .option("--quiet", "show no progress and no summary")
    .action(
      async (url: string, store: string, name: string, path: string | undefined, flags: Flags & GetFlags) =>
        (await import("./object-transfer.ts")).runObjectGet(
          storeCommand(url, store, flags),
          { name, path },
          flags,
        ),
    );
}

function addNameCommands(add: AddCommand): void {
  add("list", "list the objects of a store, or the stores")
    .argument("[store]", "without it the stores are listed")
    .argument("[prefix]", "only names that begin with it")
    .option("--prefix <text>", "the same as the argument")
    .option("--after <name>", "begin after this name")
    .option("--limit <count>", "print at most this many")
    .option("--folders", 'show names with a further "/" as one folder')
    .option("--cached", "in a cache: only what is on the volume, without asking the origin")
    .action(
      async (
        url: string,
        store: string | undefined,
        prefix: string | undefined,
        flags: Flags & ListFlags,
      ) => {
        const { runObjectList, runStoreList } = await import("./object-names.ts");
        return store === undefined
          ? runStoreList(storesCommand(url, flags), flags)
          : runObjectList(storeCommand(url, store, flags), prefix, flags);
      },
    );
  add("stat", "show the size, version and type of an object")
    .argument("<store>", STORE_TEXT)
    .argument("<name>", NAME_TEXT)
    .action(async (url: string, store: string, name: string, flags: Flags) =>
      (await import("./object-names.ts")).runObjectStat(storeCommand(url, store, flags), name),
    );
  add("rm", "delete objects; a cache fetches them again when they are read")
    .argument("<store>", STORE_TEXT)
    .argument("<names...>", "names of the objects")
    .option("--force", "a missing object is not an error")
    .option("--if-version <version>", "fail unless the object has this version")
    .action(async (url: string, store: string, names: string[], flags: Flags & RemoveFlags) =>
      (await import("./object-names.ts")).runObjectRemove(storeCommand(url, store, flags), names, flags),
    );
  add("destroy", "delete a store with all its objects")
    .argument("<store>", STORE_TEXT)
    .option("--yes", "confirm it: the objects cannot be brought back")
    .action(async (url: string, store: string, flags: Flags) =>
      (await import("./object-names.ts")).runStoreDestroy(storeCommand(url, store, flags), flags),
    );
}

function addCacheCommands(add: AddCommand): void {
  add("create", "create a cache, or change its limit and age")
    .argument("<store>", CACHE_TEXT)
    .requiredOption("--origin <origin>", ORIGIN_TEXT)
    .option("--limit <size>", 'the most space that it takes, such as 200G, or "none"')
    .option(
      "--max-age <time>",
      'trust a version for this time: 0, 90s, 1h, "forever"; default as the origin says, else 60s',
    )
    .option("--fill-only", 'keep the address off the volume: only "holdfast fill --origin" fetches')
    .action(async (url: string, store: string, flags: Flags & CreateFlags) =>
      (await import("./cache.ts")).runCacheCreate(storeCommand(url, store, flags), flags),
    );
  withCredentials(add("warm", "fetch objects before they are needed"))
    .argument("<store>", CACHE_TEXT)
    .argument("[names...]", "names of the objects")
    .option("--prefix <text>", 'all listed objects whose names begin with it; "" for all')
    .option("--quiet", "show no progress and no summary")
    .action(async (url: string, store: string, names: string[], flags: Flags & WarmFlags) =>
      (await import("./cache-warm.ts")).runCacheWarm(storeCommand(url, store, flags), names, flags),
    );
  add("status", "show what a cache holds, fetches and waits for")
    .argument("[store]", "without it all caches are shown")
    .action(async (url: string, store: string | undefined, flags: Flags) =>
      (await import("./cache.ts")).runCacheStatus(storesCommand(url, flags), store),
    );
  add("drop", "delete a cache, or only some of its objects; the origin keeps them")
    .argument("<store>", CACHE_TEXT)
    .argument("[names...]", "only these objects")
    .option("--yes", "accepted, and not needed")
    .action(async (url: string, store: string, names: string[], flags: Flags) =>
      (await import("./cache.ts")).runCacheDrop(storeCommand(url, store, flags), names),
    );
}

function addServices(add: AddCommand): void {
  const fill = withCredentials(add("fill", "fetch from a cache's origin for all members, until SIGTERM"))
    .argument("<store>", CACHE_TEXT)
    .action(async (url: string, store: string, flags: ServiceFlags & OriginFlags) =>
      (await import("./fill.ts")).runFill(serviceCommand(url, flags), store, flags),
    );
  const serve = add("serve", "serve objects over HTTP as /STORE/NAME, until SIGTERM")
    .argument("[stores...]", "the stores that every client may read")
    .option("--http <address>", "HOST:PORT for clients; port 0 is any free one", "127.0.0.1:8080")
    .option("--root <store>", "serve only this store, as /NAME")
    .option("--list", "let clients list the served stores and the names in them")
    .addOption(repeatable("--allow-host <name>", 'answer for this host name too, or for "*"'))
    .option("--rewrite-links", "in index pages of caches, turn links to origins into links to this server")
    .option("--public-url <url>", "where clients reach this server, if that is through a proxy")
    .option("--requests <count>", "requests that are answered at a time", "1024")
    .option(
      "--timeout <seconds>",
      "fail a request when the volume or origin delivers nothing for this long",
      "300",
    )
    .option("--grace <seconds>", "time for downloads to finish after SIGTERM", "5")
    .addHelpText("after", SERVE_HELP)
    .action(async (url: string, stores: string[], flags: ServiceFlags & ServeFlags) =>
      (await import("./serve.ts")).runServe(serviceCommand(url, flags), stores, flags),
    );
  for (const command of [fill, serve, addMount(add)])
    command
      .option("--listen <address>", "where other members reach this one", DEFAULT_LISTEN_ADDRESS)
      .option("--no-vote", "never be the volume's server, and never vote")
      .option("--name <name>", "name in the status; default host/process")
      .option("--wait <seconds>", "fail if the process has not joined within this time; default never")
      .addOption(logLevelOption())
      .option("--json", "print JSON");
}

function addMount(add: AddCommand): Command {
  return withCredentials(add("mount", "show a store or a cache as read-only files, until SIGTERM or umount"))
    .argument("<store>", STORE_TEXT)
    .argument("<directory>", "an empty directory")
    .option("--allow-other", "let all users read the files")
    .option("--executable", "let the files be run as programs")
    .option("--grace <seconds>", "time for programs to finish with the files after SIGTERM", "5")
    .addOption(new Option("--serving").hideHelp())
    .action(async (url: string, store: string, directory: string, flags: ServiceFlags & MountFlags) =>
      (await import("./mount.ts")).runMount({ ...serviceCommand(url, flags), store, directory }, flags),
    );
}

function withCredentials(command: Command): Command {
  return command
    .option("--origin <origin>", "the cache's origin, to be opened with this process's credentials")
    .addOption(repeatable("--header <header>", '"NAME: VALUE" for the origin, or @FILE with such lines'))
    .option("--ca-file <path>", "certificates to trust for the origin");
}

function under(parent: Command): AddCommand {
  return (name, description) => parent.command(name).description(description).argument("<url>", URL_TEXT);
}

function waitOf({ wait }: Flags): number | undefined {
  return wait === undefined ? undefined : parseWait(wait);
}

function storesCommand(url: string, flags: Flags): StoresCommand {
  const { listen, quiet = false, json = false } = flags;
  const waitMs = waitOf(flags);
  return {
    url,
    listen,
    waitMs: waitMs ?? SERVER_WAIT_MS,
    originWaitMs: waitMs ?? Infinity,
    isQuiet: quiet,
    isJson: json,
  };
}

function storeCommand(url: string, store: string, flags: Flags): StoreCommand {
  return { ...storesCommand(url, flags), store };
}

function serviceCommand(url: string, flags: ServiceFlags): ServiceCommand {
  const { vote, listen, name, logLevel, json = false } = flags;
  return { url, listen: vote && listen, name, openTimeoutMs: waitOf(flags), logLevel, isJson: json };
}
