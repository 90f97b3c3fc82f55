/*
 * Creates, rolls back, clones, replicates and destroys datasets of stamped states. Replicas are in the same volume as their sources, so
 * every fault strikes both sides.
 */
import { sleep } from "@holdfast/environment";
import type { DatasetMember } from "../scenario/cluster.ts";
import type { Host } from "../scenario/fleet.ts";
import type { BaseCalls } from "./base-calls.ts";
import type { DatasetAccess } from "./dataset-access.ts";
import { StateCalls } from "./state-calls.ts";
import { announce, type Base, basesOf, creationOf, doom, referenceOf, type Subject } from "./subjects.ts";

/** One stream. */
interface Transfer {
  readonly replica: Subject;
  readonly from: Base | undefined;
  readonly to: Base;
  /** The stream breaks behind so many changes. */
  readonly changesMax: number;
}

/** Two clients may fill one dataset at the same time. */
const RACES = ["RECEIVE_BUSY", "RECEIVE_SUPERSEDED"];

/** Lets readers meet a stream half-way. */
const CHANGE_PAUSE_MS = 2;

/** The datasets that the load makes. */
export class CopyCalls {
  readonly states: StateCalls;
  readonly subjects: Subject[] = [];
  readonly #access: DatasetAccess;
  readonly #bases: BaseCalls;
  /** The replica of each source. */
  readonly #replicas: Map<Subject, Subject> = new Map();
  /** Replicas whose promotion was not answered; true if it has begun. */
  readonly #unpromoted: Map<Subject, boolean> = new Map();

  constructor(access: DatasetAccess, bases: BaseCalls) {
    this.#access = access;
    this.#bases = bases;
    this.states = new StateCalls(access, bases);
  }

  isReplica(subject: Subject): boolean {
    return this.#unpromoted.has(subject);
  }

  async create(host: Host): Promise<Subject> {
    const subject = this.#announce("origin");
    await this.#access.call("dataset-created", { host, needs: [] }, async ({ member }) => {
      await member.createDataset(subject.name);
      arrive(subject);
    });
    return subject;
  }

  async write(host: Host, subject: Subject): Promise<void> {
    const outcome = await this.states.write(host, subject);
    if (outcome === "done" && this.#unpromoted.get(subject) === false)
      this.#access.complain(`${subject.name} accepted a write before its promotion`);
  }

  async rollBack(host: Host, base: Base): Promise<void> {
    const content = await this.#bases.reads.contentOf(host, base);
    if (content === undefined) return;
    const call = { what: "rolled-back", host, needs: [base], refusals: RACES };
    await this.states.replace(base.subject, content, (begin) =>
      this.#access.on(base.subject, call, async (dataset) => {
        begin();
        await dataset.rollback(base.name);
      }),
    );
  }

  async clone(host: Host, base: Base): Promise<void> {
    const content = await this.#bases.reads.contentOf(host, base);
    if (content === undefined) return;
    const clone = this.#announce("clone");
    await this.states.replace(clone, content, (begin) =>
      this.#access.on(base.subject, { what: "cloned", host, needs: [base] }, async (dataset) => {
        begin();
        await dataset.clone(base.name, clone.name);
        arrive(clone);
      }),
    );
  }

  /** Sends the next snapshot to the replica of `source`. A replica without a common base is destroyed. */
  async replicate(host: Host, source: Subject, changesMax: number = Infinity): Promise<void> {
    const replica = this.#replicaOf(source);
    await this.#bases.list(host, replica);
    const newest = basesOf(replica, "snapshot").at(-1);
    const from = basesOf(source).findLast(({ picture }) => picture === newest?.picture);
    if (newest !== undefined && from === undefined) return await this.destroy(host, replica);
    const to = basesOf(source, "snapshot").find(
      (base) => from === undefined || creationOf(base) > creationOf(from),
    );
    const content = to && (await this.#bases.reads.contentOf(host, to));
    if (to === undefined || content === undefined || this.#replicaOf(source) !== replica) return;
    if (!replica.bases.some(({ name }) => name === to.name))
      announce({ subject: replica, kind: "snapshot", name: to.name, picture: to.picture });
    const needs = [source, to, replica, ...(from === undefined ? [] : [from])];
    const call = { host, needs, refusals: [...RACES, "RECEIVE_DIVERGED"] };
    await this.states.replace(replica, content, (begin) =>
      this.#access.call("stream-sent", call, (at) =>
        this.#transfer(at, { replica, from, to, changesMax }, begin),
      ),
    );
  }

  async promote(host: Host, replica: Subject): Promise<void> {
    this.#unpromoted.set(replica, true);
    await this.#access.on(
      replica,
      { what: "promoted", host, needs: [], refusals: RACES },
      async (dataset) => {
        await dataset.promote({ force: true });
        this.#unpromoted.delete(replica);
      },
    );
  }

  /** Destroys a dataset with its snapshots. */
  async destroy(host: Host, subject: Subject): Promise<void> {
    doom(subject);
    await this.#bases.releaseAll(host, subject);
    const call = { host, needs: [subject], refusals: ["SNAPSHOT_HELD", "DATASET_HELD"] };
    await this.#access.call("dataset-destroyed", call, async ({ member }) => {
      await member.destroyDataset(subject.name, { recursive: true });
      subject.presence = "gone";
    });
  }

  async #transfer(
    at: DatasetMember,
    { replica, from, to, changesMax }: Transfer,
    begin: () => void,
  ): Promise<void> {
    const source = await this.#access.open(at, to.subject);
    const { name, guid, createdMs } = await source.at(to.name).info();
    const receive = await at.member.receiving.begin(replica.name, {
      fromGuid: from?.info?.guid,
      to: { name, guid, createdMs },
    });
    try {
      const { after } = receive;
      let count = 0;
      for await (const change of source.changes({ from: from && referenceOf(from), to: name, after })) {
        if (count++ === changesMax) return;
        await receive.write([change]);
        await sleep(at.clock, CHANGE_PAUSE_MS);
      }
      begin();
      await receive.accept({});
      arrive(replica);
      this.#access.count(from === undefined ? "received-whole" : "received-changes");
      if (after !== undefined) this.#access.count("receive-resumed");
    } finally {
      await receive.suspend();
    }
  }

  #replicaOf(source: Subject): Subject {
    const known = this.#replicas.get(source);
    if (
      known !== undefined &&
      this.#unpromoted.get(known) === false &&
      ["coming", "there"].includes(known.presence)
    )
      return known;
    const replica = this.#announce("replica");
    this.#replicas.set(source, replica);
    this.#unpromoted.set(replica, false);
    return replica;
  }

  #announce(prefix: string): Subject {
    const subject: Subject = { name: this.#access.newName(prefix), presence: "coming", bases: [] };
    this.subjects.push(subject);
    return subject;
  }
}

function arrive(subject: Subject): void {
  if (subject.presence === "coming") subject.presence = "there";
}
