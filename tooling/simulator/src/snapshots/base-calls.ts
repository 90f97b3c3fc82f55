/*
 * Takes, lists, holds and destroys snapshots and bookmarks. A listing has all that are there and none that is gone; a hold keeps its snapshot.
 */
import { type BookmarkInfo, SNAPSHOTS_MAX } from "@holdfast/item-store/internal";
import type { Host } from "../scenario/fleet.ts";
import type { RandomStream } from "../world/random-stream.ts";
import { BaseReads } from "./base-reads.ts";
import type { DatasetAccess } from "./dataset-access.ts";
import {
  announce,
  type Base,
  basesOf,
  confirm,
  creationOf,
  doom,
  type Picture,
  type Subject,
  titleOf,
} from "./subjects.ts";

/** The calls that all datasets of the load share. */
export class BaseCalls {
  readonly reads: BaseReads;
  readonly #access: DatasetAccess;

  constructor(access: DatasetAccess) {
    this.#access = access;
    this.reads = new BaseReads(access);
  }

  /** Takes one snapshot of several datasets, unless one of them may be at its limit. A long run takes more than it destroys. */
  async take(host: Host, pictures: ReadonlyMap<Subject, Picture>): Promise<void> {
    if ([...pictures.keys()].some(mayBeFull)) return;
    const name = this.#access.newName("snap");
    const bases = Array.from(pictures, ([subject, picture]) =>
      announce({ subject, picture, name, kind: "snapshot" }),
    );
    await this.#access.call("snapshot-taken", { host, needs: [...pictures.keys()] }, async ({ member }) => {
      const { term } = member.report();
      const infos = await member.snapshot(
        bases.map(({ subject }) => subject.name),
        name,
      );
      if (member.report().term > term) this.#access.count("snapshot-over-fail-over");
      for (const base of bases) {
        const info = infos.find(({ dataset }) => dataset === base.subject.name);
        if (info === undefined) this.#access.complain(`${titleOf(base)} is missing in the answer`);
        else confirm(base, info);
      }
    });
  }

  /** Makes one call on the bases of a dataset. The newest snapshot stays: a replica needs it. */
  async use(host: Host, subject: Subject, random: RandomStream): Promise<void> {
    const snapshots = basesOf(subject, "snapshot");
    const snapshot = random.pick(snapshots);
    const dice = random.unit();
    if (snapshot === undefined || dice < 0.08) return await this.list(host, subject);
    if (dice < 0.2) return await this.reads.read(host, snapshot);
    const [oldest, next] = snapshots;
    if (dice < 0.38 && oldest !== undefined && next !== undefined) return await this.retire(host, oldest);
    if (dice < 0.45) return await this.bookmark(host, snapshot);
    if (dice < 0.55) return await this.#holdOrRelease(host, snapshot);
    const older = random.pick(basesOf(subject).filter((base) => creationOf(base) < creationOf(snapshot)));
    if (older === undefined) return;
    if (dice < 0.75) return await this.reads.changes(host, { from: older, to: snapshot });
    await this.reads.contentOf(host, older);
    await this.destroy(host, older);
    if (older.kind === "snapshot" && random.chance(0.2)) await this.reads.read(host, older);
  }

  async bookmark(host: Host, snapshot: Base): Promise<void> {
    const { subject, picture } = snapshot;
    const base = announce({ subject, picture, name: this.#access.newName("mark"), kind: "bookmark" });
    await this.#access.on(subject, { what: "bookmark-made", host, needs: [snapshot] }, async (dataset) =>
      confirm(base, await dataset.bookmark(snapshot.name, base.name)),
    );
  }

  /** Replaces a snapshot by a bookmark, as a sender does. Then only the bookmark keeps deletions. */
  async retire(host: Host, snapshot: Base): Promise<void> {
    await this.reads.contentOf(host, snapshot);
    await this.bookmark(host, snapshot);
    await this.destroy(host, snapshot);
  }

  async destroy(host: Host, base: Base): Promise<void> {
    const { subject, kind, name, holds } = base;
    doom(base);
    const call = { what: `${kind}-destroyed`, host, needs: [base], refusals: ["SNAPSHOT_HELD"] };
    const outcome = await this.#access.on(subject, call, async (dataset) => {
      await (kind === "snapshot" ? dataset.destroySnapshot(name) : dataset.destroyBookmark(name));
      base.presence = "gone";
      if (holds.size > 0) this.#access.complain(`${titleOf(base)} was destroyed under a hold`);
    });
    if (outcome === "refused" && holds.size > 0) this.#access.count("snapshot-kept-by-hold");
  }

  /** Also learns of the bases whose creation was never answered. */
  async list(host: Host, subject: Subject): Promise<void> {
    await this.#access.on(subject, { what: "bases-listed", host, needs: [] }, async (dataset) => {
      const before = new Map(subject.bases.map((base) => [base, base.presence]));
      const infos = [...(await dataset.snapshots()), ...(await dataset.bookmarks())];
      for (const info of infos) this.#listed(subject, info);
      for (const [base, presence] of before) {
        const isListed = infos.some(({ name }) => name === base.name);
        const isKept = [presence, base.presence, subject.presence].every((one) => one === "there");
        if (isListed ? presence === "gone" : isKept)
          this.#access.complainOfStale(`${titleOf(base)} is ${presence}, and the list says otherwise`);
      }
    });
  }

  /** Releases every hold, those of unanswered calls too. */
  async releaseAll(host: Host, subject: Subject): Promise<void> {
    await this.#access.on(subject, { what: "holds-cleared", host, needs: [] }, async (dataset) => {
      for (const { name, holds } of await dataset.snapshots())
        for (const tag of holds) {
          subject.bases.find((base) => base.name === name)?.holds.delete(tag);
          await dataset.release(name, tag);
        }
    });
  }

  #listed(subject: Subject, info: BookmarkInfo): void {
    const base = subject.bases.find(({ name }) => name === info.name);
    if (base === undefined) return this.#access.complain(`nobody made ${info.name} of ${subject.name}`);
    confirm(base, info);
    if (base.info !== undefined && (base.info.guid !== info.guid || base.info.creation !== info.creation))
      this.#access.complain(`${titleOf(base)} has changed its identity`);
  }

  async #holdOrRelease(host: Host, base: Base): Promise<void> {
    const { subject, name, holds } = base;
    const [held] = holds;
    const what = held === undefined ? "snapshot-held" : "snapshot-released";
    await this.#access.on(subject, { what, host, needs: [base] }, async (dataset) => {
      if (held !== undefined) {
        holds.delete(held);
        return await dataset.release(name, held);
      }
      const tag = this.#access.newName("job");
      await dataset.hold(name, tag);
      // The destroyer of a dataset releases whatever it finds.
      if (subject.presence === "there") holds.add(tag);
    });
  }
}

function mayBeFull({ bases }: Subject): boolean {
  return (
    bases.filter(({ kind, presence }) => kind === "snapshot" && presence !== "gone").length >= SNAPSHOTS_MAX
  );
}
