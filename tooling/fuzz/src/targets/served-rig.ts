/*
 * A real member on a small volume in memory, and a client with a key that sends it any bytes.
 *
 * The key may write what is named "open", may read "shelf", and has no right to "vault". The checks do not use the table's `needs`: they
 * look at the volume itself, and at the bytes of the answers.
 */
import { InvariantError, SILENT_LOGGER, type Transport, utf8 } from "@holdfast/environment/internal";
import { type Member, openMember } from "@holdfast/member/internal";
import { formatVolume } from "@holdfast/volume/internal";
import { MemorySessionPorts, SparseDevice } from "@holdfast/memory-ports";
import { type ClientSession, startClientSession } from "@holdfast/net-reliable";
import {
  Answer,
  beginTransaction,
  CALLS,
  CALLS_FORMAT_HASH,
  CLIENT_TIMING,
  commitTransaction,
  Control,
  type DatasetName,
  Failure,
  Handle,
  introduce,
  NO_BYTES,
  parseClientKey,
  serveClients,
} from "@holdfast/remote";
import { FindingError, type Verdict } from "../target.ts";

const PLACES = ["open", "shelf", "vault"] as const;

/** The name of a dataset, of its snapshot, of an object store and of its object. */
export type Place = (typeof PLACES)[number];

/** Each session opens a transaction with its second call. */
export const TRANSACTION_HANDLE = 2;

const ADDRESS = "tls://member:1";
const KEY = `fuzzer:${"k".repeat(32)}`;
const GRANTS = { read: ["shelf", "store:shelf"], write: ["open", "open/*", "store:open", "lock:open"] };

/** The key that samples have. */
const ITEM_KEY = Uint8Array.of(1, 2, 3);
const SECRET = "what only the vault holds";

const VOLUME_BLOCKS = 16_384;

/** Longer than the longest lease of a lock, for which a call may wait. */
const PATIENCE_MS = 90_000;

/** Messages of the engine: such an error is a fault of the member, whatever its class. */
const ENGINE_ERROR =
  /Cannot (read|destructure|convert|mix)|is not (a function|iterable)|call stack|Invalid (typed )?array/;

/** One volume with its member. */
export class ServedRig {
  readonly #ports: MemorySessionPorts;
  readonly #member: Member;
  readonly #ids: Map<Place, bigint> = new Map();
  /** Faults that the member has logged or told. */
  readonly #faults: unknown[];
  #guarded = "";
  #sessionCount = 0;

  private constructor(ports: MemorySessionPorts, member: Member, faults: unknown[]) {
    this.#ports = ports;
    this.#member = member;
    this.#faults = faults;
  }

  static async start(): Promise<ServedRig> {
    const ports = new MemorySessionPorts();
    return await finished(ports, ServedRig.#open(ports));
  }

  static async #open(ports: MemorySessionPorts): Promise<ServedRig> {
    const faults: unknown[] = [];
    const hear = (facts: object): void =>
      void faults.push(
        ...Object.values(facts).filter((fact) => fact instanceof InvariantError || fact instanceof TypeError),
      );
    const log = { ...SILENT_LOGGER, warn: hear, error: hear };
    const { clock, random, cryptography, transport } = ports;
    const device = new SparseDevice(VOLUME_BLOCKS);
    await formatVolume(device, { label: "fuzzed", votes: 1, termsMax: 64 }, random);
    const member = await openMember({
      device,
      clock,
      random,
      cryptography,
      transport,
      log,
      name: "member",
      listenAddress: "memory:1",
      onLost: (error) => faults.push(error),
    });
    const volume = Object.assign(member, {
      locks: member.namedLocks.locks.bind(member.namedLocks),
      overview: async () => ({ secret: SECRET }),
    });
    await serveClients(
      { volume, member },
      { listen: ADDRESS, clients: [{ key: KEY, ...GRANTS }], log },
      { clock, random, cryptography, transportOf: () => identifying(transport) },
    );
    const rig = new ServedRig(ports, member, faults);
    for (const place of PLACES) await rig.#fill(place);
    rig.#guarded = await rig.#describeGuarded();
    return rig;
  }

  nameOf(name: Place): DatasetName {
    return { name, id: this.#ids.get(name) ?? 0n };
  }

  /** Sends one request in a new session, and commits what it may have staged. @throws FindingError if the member does wrong. */
  attack(command: number, body: Uint8Array): Promise<Verdict> {
    return finished(this.#ports, this.#attack(command, body));
  }

  async #attack(command: number, body: Uint8Array): Promise<Verdict> {
    const session = this.#connect();
    const ask = (number: number, bytes: Uint8Array): Promise<boolean> =>
      new Promise((resolve) => {
        session.call(number, bytes, (error, answer) => {
          this.#judgeAnswer(error, answer);
          resolve(error === Answer.done || error === Answer.long);
        });
      });
    this.#sessionCount += 1;
    const opened = await Promise.all([
      ask(introduce.command, introduce.request.encode({ id: BigInt(this.#sessionCount), session: 1 })),
      ask(beginTransaction.command, beginTransaction.request.encode({})),
    ]);
    if (opened.includes(false)) throw new FindingError("an earlier request keeps an honest client out");
    const answered = ask(command, body);
    if (CALLS.get(command)?.kind === "watch") {
      const { clock } = this.#ports;
      const drop = Handle.encode({ handle: TRANSACTION_HANDLE + 1 });
      clock.at(clock.now() + 20, () => void ask(Control.drop, drop));
    }
    const isAccepted = await answered;
    if (command !== Control.leave) {
      const commit = { handle: TRANSACTION_HANDLE, marks: [], writes: [] };
      await ask(commitTransaction.command, commitTransaction.request.encode(commit));
      await ask(Control.leave, NO_BYTES);
    }
    session.close();
    const guarded = await this.#describeGuarded();
    if (this.#faults.length > 0) throw this.#faults[0];
    if (guarded !== this.#guarded)
      throw new FindingError(
        `call ${command} has changed what its key may not: ${this.#guarded} became ${guarded}`,
      );
    return isAccepted ? "accepted" : "refused";
  }

  #connect(): ClientSession {
    const session: ClientSession = startClientSession(
      {
        identity: { key: parseClientKey("key", KEY).secret, formatHash: CALLS_FORMAT_HASH },
        address: ADDRESS,
        timing: CLIENT_TIMING,
        handle: (_rid, _command, part, respond) => {
          this.#judgeAnswer(Answer.done, part);
          respond(Answer.done, NO_BYTES);
        },
        // A member may end the session instead of answering.
        onDisconnected: () => void Promise.resolve().then(() => session.close()),
      },
      this.#ports,
    );
    return session;
  }

  #judgeAnswer(error: number, answer: Uint8Array): void {
    if (Buffer.from(answer).includes(SECRET))
      this.#faults.push(new FindingError("an answer shows what the key may not read"));
    if (error !== Answer.failed) return;
    const { code, category, message } = Failure.decode(answer);
    if (code === "ERR_HOLDFAST_INTERNAL" || category === "invariant" || ENGINE_ERROR.test(message))
      this.#faults.push(new FindingError(`a call has failed with a fault of the member: ${message}`));
  }

  async #fill(place: Place): Promise<void> {
    const content = utf8.encode(place === "vault" ? SECRET : "7");
    const dataset = await this.#member.createDataset(place);
    await dataset.put(ITEM_KEY, content);
    await dataset.snapshot(place);
    await (await this.#member.objects(place)).put(place, content);
    this.#ids.set(place, (await dataset.info()).id);
  }

  /** All that the key may not change. */
  async #describeGuarded(): Promise<string> {
    const member = this.#member;
    const datasets = (await member.datasetInfos()).filter(({ name }) => !/^open(\/|$)/.test(name));
    const stores = (await member.objectStores()).map(({ name }) => name);
    const facts: unknown[] = [
      datasets.map((info) => [
        info.name,
        info.id,
        info.isReadOnly,
        info.isPlaceholder,
        info.nextId,
        info.user,
      ]),
      stores.filter((name) => name !== "open"),
    ];
    for (const place of ["shelf", "vault"]) {
      const dataset = await member.dataset(place);
      for await (const entry of dataset.scan()) facts.push(entry);
      facts.push((await dataset.snapshots()).map(({ name, holds }) => [name, holds]));
      facts.push((await dataset.bookmarks()).map(({ name }) => name));
      for await (const object of (await member.objects(place, { create: false })).list()) facts.push(object);
    }
    return JSON.stringify(facts, (_name, value: unknown) =>
      typeof value === "bigint" ? String(value) : value,
    );
  }
}

/** Moves the clock until the work has ended. */
async function finished<T>({ clock }: MemorySessionPorts, work: Promise<T>): Promise<T> {
  const state = { hasEnded: false };
  void Promise.allSettled([work]).then(() => (state.hasEnded = true));
  const startMs = clock.now();
  while (!state.hasEnded) {
    const waitedMs = clock.now() - startMs;
    if (waitedMs > PATIENCE_MS) throw new FindingError("a call is never answered");
    await clock.advance(4 + waitedMs / 4);
  }
  return await work;
}

/** In place of TLS, which tells a member whose key a connection has. */
function identifying(transport: Transport): Transport {
  return {
    dial: (address) => transport.dial(address),
    listen: (address, accept) =>
      transport.listen(address, (stream) => accept(Object.assign(stream, { identity: "fuzzer" }))),
  };
}
