/* One process of a shop. Its release migrates two collections, whose results are too large to stay in memory. */
import type * as Fs from "node:fs";
import type { CollectionProgress } from "@holdfast/collection";
import type * as Holdfast from "../../../src/index.ts";

/** A folder or a volume file, or else the address of a member. */
export type Way =
  | { readonly location: string; readonly volume: object | undefined }
  | { readonly address: string; readonly key: string };

/** The rehearsals are interrupted in the first collection, or at the last record of the second. The pass is, after its first step. */
export type Moment =
  | "in the first rehearsal"
  | "in the last rehearsal"
  | "in the pass"
  | "between the collections";

export interface Interruption {
  readonly moment: Moment;
  /** Without one, the rehearsal waits until `resume`. */
  readonly signal?: "SIGKILL" | "SIGSTOP";
}

export interface Ending {
  /** "done", "waiting", or the code of the error. */
  readonly outcome: string;
  /** Each call of a function, as its collection and its key. */
  readonly calls: readonly string[];
}

/** The records of each shape, as their collections and their keys. */
export type Shapes = Record<"old" | "migrated" | "wrong", string[]>;

export type Shop = ReturnType<typeof shopOf>;

interface Order {
  readonly euros?: number;
  readonly cents?: number;
  readonly text: string;
}

/** Processes get this function as text, so it uses no outer name. */
export function shopOf({ open, connect }: typeof Holdfast, fs: typeof Fs) {
  const names = ["customers", "invoices"];
  // The results of each collection fill two batches, and half of a third.
  const keys = Array.from({ length: 100 }, (_, at) => String(100 + at));
  const textOf = (key: string): string => key.repeat(4000);
  const ballast: string[] = [];
  const gate = Promise.withResolvers<void>();
  let db: Holdfast.Database;
  let ending: Promise<Ending>;
  let evictionsCount = 0;
  const toolOf = (name: string) => db.collection<Order>(name, { anyShape: true });
  const release = async (interrupt: (moment: Moment) => unknown): Promise<Ending> => {
    const calls: string[] = [];
    const optionsOf = (name: string) => {
      const change = async ({ euros, text }: Order, key: string): Promise<Order> => {
        const call = `${name} ${key}`;
        calls.push(call);
        if (call === "customers 190") await interrupt("in the first rehearsal");
        if (call === "invoices 199") await interrupt("in the last rehearsal");
        return { cents: 100 * Number(euros), text: text + text };
      };
      return { migrations: [{ name: "cents", change }] };
    };
    const onProgress = ({ collection, task, doneCount }: CollectionProgress): void => {
      if (collection === "customers" && task === "migration")
        interrupt(doneCount < keys.length ? "in the pass" : "between the collections");
    };
    const outcome = await db
      .collections({ customers: optionsOf("customers"), invoices: optionsOf("invoices") }, { onProgress })
      .then(
        () => "done",
        ({ code, stack }) => code ?? stack,
      );
    return { outcome, calls };
  };
  const tryWrite = async (write: () => unknown): Promise<boolean> => {
    try {
      await write();
      return true;
    } catch (error) {
      if (["ENOSPC", "ERR_HOLDFAST_NO_SPACE"].includes(Object(error).code)) return false;
      throw error;
    }
  };
  return {
    /** Resolves with the id of the process. */
    async open(way: Way) {
      // The cast holds for the calls that this file makes on a client.
      db =
        "address" in way
          ? ((await connect(way.address, { key: way.key })) as never)
          : await open(way.location, { volume: way.volume });
      if ("location" in way) db.on("lost", () => (evictionsCount += 1));
      return process.pid;
    },
    close: () => db.close(),
    evictionsCount: async () => evictionsCount,
    async stock() {
      for (const name of names)
        await (
          await toolOf(name)
        ).batch(keys.map((key) => ({ key, value: { euros: Number(key), text: textOf(key) } })));
    },
    release: (interruption?: Interruption) =>
      new Promise<Ending>((resolve) => {
        let coming = interruption;
        ending = release((moment) => {
          if (moment !== coming?.moment) return undefined;
          const { signal } = coming;
          coming = undefined;
          if (signal !== undefined) return process.kill(process.pid, signal);
          resolve({ outcome: "waiting", calls: [] });
          return gate.promise;
        });
        void ending.then(resolve);
      }),
    resume() {
      gate.resolve();
      return ending;
    },
    async shapes() {
      const shapes: Shapes = { old: [], migrated: [], wrong: [] };
      for (const name of names)
        for await (const { key, value } of (await toolOf(name)).scan()) {
          const isOld = value.euros === Number(key) && value.text === textOf(key);
          const isMigrated = value.cents === 100 * Number(key) && value.text === textOf(key).repeat(2);
          shapes[isOld ? "old" : isMigrated ? "migrated" : "wrong"].push(`${name} ${key}`);
        }
      return shapes;
    },
    /** The files of rehearsals that lie in a folder, or that this process has open. */
    async resultFiles(folder: string) {
      const links = fs
        .readdirSync("/proc/self/fd")
        .map((each) => fs.promises.readlink(`/proc/self/fd/${each}`));
      // A descriptor that is closed meanwhile has no link.
      const opened = (await Promise.allSettled(links)).flatMap((link) =>
        link.status === "fulfilled" ? link.value : [],
      );
      return [...fs.readdirSync(folder), ...opened].filter((name) => name.includes("rehearsal"));
    },
    /** Takes all free space of the volume. With `file`, it first takes that of the file's disk. */
    async fillUp(file?: string) {
      if (file !== undefined) while (await tryWrite(() => fs.appendFileSync(file, new Uint8Array(1 << 20))));
      const items = await db.dataset("main");
      for (const size of [1 << 18, 1 << 14])
        while (await tryWrite(() => items.put(String(ballast.length), new Uint8Array(size))))
          ballast.push(String(ballast.length));
    },
    async makeRoom(file?: string) {
      if (file !== undefined) fs.rmSync(file);
      const items = await db.dataset("main");
      await items.batch(ballast.splice(0).map((key) => ({ key })));
    },
  };
}
