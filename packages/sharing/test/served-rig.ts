/* A store that serves every range, and one that ships to it, with the faults that need exact timing. */
import { makeAborter } from "@holdfast/environment/internal";
import {
  DatasetKeys,
  type ItemStoreServer,
  type OperateRequest,
  type OperationCaller,
  type OperationExecutor,
  type ProcedureItems,
  runAttempts,
  SLOT_RANGE,
  type TransactionAttempt,
} from "@holdfast/item-store/internal";
import { fromText, key, type Member, openMember, Server, text } from "./world.ts";
import type { ItemStoreOptions } from "../src/internal.ts";

const COUNTER = new DatasetKeys(1n).key("n");

/** Two members. `host` executes what `guest` ships. */
export class ServedRig {
  readonly server: Server = new Server(8 * 1024 * 1024);
  readonly host: Member;
  readonly guest: Member;
  readonly executor: Promise<OperationExecutor>;
  readonly caller: OperationCaller = {
    rid: 2n,
    term: 1n,
    signal: makeAborter().signal,
    onError: () => {},
    confirmReign: async () => {
      this.confirmCount += 1;
    },
  };
  hostTerm = 1n;
  confirmCount = 0;
  /** Called when enclosed requests have read their counter. */
  onEnclosed: (() => Promise<void>) | undefined;
  /** What the host sees of a request. */
  receive: (request: OperateRequest) => OperateRequest = (request) => request;

  constructor(limits: Partial<ItemStoreOptions> = {}) {
    const offered = Promise.withResolvers<OperationExecutor>();
    this.executor = offered.promise;
    const server: ItemStoreServer = {
      acquireUnlessServed: () => Promise.resolve(undefined),
      isServedHere: () => false,
      offer: (executor) => offered.resolve(executor),
      operate: async (request) => ({
        ...(await (await this.executor).execute(this.receive(request), this.caller, request)),
        served: [],
        parts: [],
      }),
    };
    const enclosedProcedure = async (
      items: ProcedureItems,
      requests: readonly string[],
    ): Promise<boolean> => {
      const [count = 0] = await items.getMany(["n"]);
      await this.onEnclosed?.();
      items.put("n", String(Number(count) + requests.length));
      return true;
    };
    this.host = openMember(this.server, 1n, {
      ...limits,
      ports: { server, enclosedProcedure, term: () => this.hostTerm },
    });
    this.guest = openMember(this.server, 2n, { ...limits, ports: { server, enclosedProcedure } });
  }

  put(value: string, { store }: Member = this.guest): Promise<void> {
    return store.transact([{ key: key("k"), value: text(value) }]);
  }

  /** Holds the host's next journal write before its check. */
  holdCheck(): { readonly reached: Promise<void>; pass(): void } {
    const [reached, passed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    this.host.checkCommitted = () => {
      reached.resolve();
      return passed.promise;
    };
    return { reached: reached.promise, pass: () => passed.resolve() };
  }
}

/** The member that writes a put whose server joins a later term while the put waits for its lock. */
export async function writerAfterTheTerm(): Promise<string> {
  const rig = new ServedRig();
  const holder = openMember(rig.server, 3n);
  await rig.put("held", holder);
  holder.beforeRecord = async () => {
    rig.hostTerm = 2n;
  };
  await rig.put("shipped");
  return rig.host.checkCount > 0 ? "host" : "guest";
}

/** The checks of the reign that a shipped get and a shipped scan cause while the lease stays over. */
export async function checksWithoutLease(): Promise<number> {
  const rig = new ServedRig();
  rig.host.isLeaseValid = false;
  await rig.guest.store.get(key("k"));
  await rig.guest.store.scan({ start: key("k"), end: key("kz") }).next();
  return rig.confirmCount;
}

/** The slots that a sweep leaves to a member. */
export async function slotsAfterSweep(): Promise<number> {
  const rig = new ServedRig();
  await rig.put("shipped");
  await (await rig.executor).sweep(new Set([rig.guest.rid]), rig.caller);
  let count = 0;
  for await (const page of rig.guest.store.scan(SLOT_RANGE)) count += page.length;
  return count;
}

/** What a member reads that asks for the lock while a shipped write is on its way to the journal. */
export async function readBehindShippedWrite(): Promise<string | undefined> {
  const rig = new ServedRig();
  const check = rig.holdCheck();
  const put = rig.put("shipped");
  await check.reached;
  const read = openMember(rig.server, 3n).store.get(key("k"));
  await rig.server.clock.yield();
  check.pass();
  await put;
  return fromText(await read);
}

/** Commits a put with a request that raises a counter. Resolves with the value, the counter and the runs of the body. */
async function commitEnclosing({ guest: { store } }: ServedRig): Promise<string> {
  let runsCount = 0;
  const run = async ({ inner }: TransactionAttempt): Promise<void> => {
    runsCount += 1;
    inner.put(key("k"), text("order"));
    inner.enclose?.({ key: COUNTER, value: text("add") });
  };
  await runAttempts(store, run, undefined);
  return `${fromText(await store.get(key("k")))} ${fromText(await store.get(COUNTER))} ${runsCount}`;
}

/** The outcome of that commit at a server that does not know enclosed requests. */
export function enclosedAtEarlierServer(): Promise<string> {
  const rig = new ServedRig();
  rig.receive = (request) => ({ ...request, enclosed: undefined });
  return commitEnclosing(rig);
}

/** The outcome of that commit if the counter is written after the request has read it. */
export function enclosedOvertaken(): Promise<string> {
  const rig = new ServedRig();
  rig.onEnclosed = () => {
    rig.onEnclosed = undefined;
    return rig.host.store.transact([{ key: COUNTER, value: text("10") }]);
  };
  return commitEnclosing(rig);
}
