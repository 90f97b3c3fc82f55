/* The calls on datasets as a whole: their names, properties, ids and space. */
import {
  type DatasetInfo,
  type DatasetProperties,
  IDS_PER_CALL_MAX,
  propertiesOf as checkedProperties,
  VALUES_PROPERTY,
} from "@holdfast/item-store/internal";
import { MemberItems, portOf } from "@holdfast/datasets/internal";
import { VolumeSpace, VolumeStatfs } from "@holdfast/volume/internal";
import { bool, type Kind, openMessage, optional, uint53, uint64 } from "@holdfast/wire-format/internal";
import { needsDisk } from "../errors.ts";
import { DatasetName } from "../messages/item-messages.ts";
import { listOf, Nothing, Word } from "../messages/kinds.ts";
import { type Need, subtreeOf, toManage, toRead, toWrite } from "../rights.ts";
import type { Call } from "./call.ts";

/** Changes of properties; undefined leaves one as it is. */
export interface PropertyChanges {
  readonly isReadOnly: boolean | undefined;
  readonly isPlaceholder: boolean | undefined;
  /** User properties. Here undefined removes the property. */
  readonly user: Readonly<Record<string, string | undefined>>;
}

const PropertyChanges = openMessage<PropertyChanges>("PropertyChanges", {
  isReadOnly: optional(bool),
  isPlaceholder: optional(bool),
  user: recordOf(optional(Word)),
});

const Info = openMessage<DatasetInfo>("DatasetInfo", {
  name: Word,
  id: uint64,
  createdMs: uint53,
  isReadOnly: bool,
  isPlaceholder: bool,
  isReceiving: bool,
  isRestoring: bool,
  nextId: uint64,
  user: recordOf(Word),
});

/**
 * Identifies a dataset in a request. A dataset handle sends the id too, so that it never reaches another dataset of
 * that name.
 */
interface Named {
  readonly name: string;
  readonly id?: bigint | undefined;
}

const NAMED = { name: Word, id: optional(uint64) };

/** Creates a dataset. */
export const createDataset: Call<{ name: string; parents: boolean; changes: PropertyChanges }, object> = {
  command: 30,
  kind: "write",
  isBulk: true,
  request: openMessage("CreateDataset", { name: Word, parents: bool, changes: PropertyChanges }),
  reply: Nothing,
  needs: toCreate,
  async run({ name, parents, changes }, { client: { volume } }) {
    await volume.createDataset(name, { parents, properties: propertiesOf(changes) });
    return {};
  },
};

/** Renames a dataset. */
export const renameDataset: Call<{ name: string; newName: string; parents: boolean }, object> = {
  command: 31,
  kind: "write",
  isBulk: true,
  request: openMessage("RenameDataset", { name: Word, newName: Word, parents: bool }),
  reply: Nothing,
  // The datasets below it move too.
  needs: ({ name, newName, parents }) => [
    ...subtreeOf(name, { recursive: true }).map((each) => toManage("dataset", each)),
    ...toCreate({ name: newName, parents }),
    toWrite("dataset", `${newName}/*`),
  ],
  async run({ name, newName, parents }, { client: { volume } }) {
    await volume.renameDataset(name, newName, { parents });
    return {};
  },
};

/** Destroys a dataset. */
export const destroyDataset: Call<{ name: string; recursive: boolean }, object> = {
  command: 32,
  kind: "write",
  isBulk: true,
  request: openMessage("DestroyDataset", { name: Word, recursive: bool }),
  reply: Nothing,
  needs: ({ name, recursive }) => subtreeOf(name, { recursive }).map((each) => toManage("dataset", each)),
  async run({ name, recursive }, { client: { volume } }) {
    await volume.destroyDataset(name, { recursive });
    return {};
  },
};

/** Describes one dataset, a subtree, or without a name all datasets. A list has only those that the key may read. */
export const describeDatasets: Call<
  { name: string | undefined; recursive: boolean },
  { infos: readonly DatasetInfo[] }
> = {
  command: 33,
  kind: "read",
  isBulk: true,
  worksAtRest: true,
  request: openMessage("DescribeDatasets", { name: optional(Word), recursive: bool }),
  reply: openMessage("DatasetInfos", { infos: listOf(Info) }),
  needs: ({ name }) => (name === undefined ? [] : [toRead("dataset", name)]),
  async run({ name, recursive }, { client: { volume, rights, openings } }) {
    if (name !== undefined && !recursive) {
      const info = await (await volume.dataset(name)).info();
      await openings.forgetOtherKind(info);
      return { infos: [info] };
    }
    const infos = await volume.datasetInfos({ under: name });
    return { infos: infos.filter((info) => rights.allows(toRead("dataset", info.name))) };
  },
};

/** Describes the dataset of a handle. */
export const describeDataset: Call<Named, DatasetInfo> = {
  command: 172,
  kind: "read",
  request: openMessage("DescribeDataset", NAMED),
  reply: Info,
  needs: ({ name }) => [toRead("dataset", name)],
  run: async ({ name, id }, { client, signal }) => (await client.openings.present(name, id)).info({ signal }),
};

/** Allocates ids, and returns the first. A count above the limit for programs needs the right to manage, because it could use up all ids. */
export const allocateIds: Call<{ dataset: DatasetName; count: number; pooled: boolean }, { first: bigint }> =
  {
    command: 173,
    // It is safe to repeat like a read: a second allocation through the next member only leaves a gap in the ids.
    kind: "read",
    reserveBytes: 0,
    request: openMessage("AllocateIds", { dataset: DatasetName, count: uint53, pooled: bool }),
    reply: openMessage("AllocatedIds", { first: uint64 }),
    needs: ({ dataset, count }) => [(count > IDS_PER_CALL_MAX ? toManage : toWrite)("dataset", dataset.name)],
    async run({ dataset, count, pooled }, { client, signal }) {
      const items = await client.openings.dataset(dataset);
      if (count > IDS_PER_CALL_MAX)
        return { first: await new MemberItems(portOf(items)).allocateIds(count, { signal }) };
      return { first: await items.allocateIds(count, { pooled, signal }) };
    },
  };

interface PropertiesRequest extends Named {
  readonly changes: PropertyChanges;
  /** True: only those user properties are set that the dataset lacks. */
  readonly keepsPresent?: boolean | undefined;
}

/** Changes properties, and describes the result. */
export const setProperties: Call<PropertiesRequest, DatasetInfo> = {
  command: 34,
  kind: "write",
  isBulk: true,
  request: openMessage<PropertiesRequest>("SetProperties", {
    ...NAMED,
    changes: PropertyChanges,
    keepsPresent: optional(bool),
  }),
  reply: Info,
  needs: ({ name, changes }) => [(isRecordOfEncoding(changes) ? toWrite : toManage)("dataset", name)],
  async run({ name, id, changes, keepsPresent }, { client }) {
    const dataset = await client.openings.present(name, id);
    if (keepsPresent === true) {
      const { user = {} } = checkedProperties("properties", { user: changes.user });
      return await new MemberItems(portOf(dataset)).addProperties(user, undefined);
    }
    await dataset.setProperties(propertiesOf(changes));
    return await dataset.info();
  },
};

/** True for what the first write of a view sends. */
function isRecordOfEncoding({ isReadOnly, isPlaceholder, user }: PropertyChanges): boolean {
  const isAlone = (isReadOnly ?? isPlaceholder) === undefined && Object.keys(user).length === 1;
  return isAlone && user[VALUES_PROPERTY] !== undefined;
}

/** Makes a replica writable. The caller checks first whether it is complete. */
export const promote: Call<Named, object> = {
  command: 35,
  kind: "write",
  isBulk: true,
  request: openMessage("Promote", NAMED),
  reply: Nothing,
  needs: ({ name }) => [toManage("dataset", name)],
  async run({ name, id }, { client }) {
    await (await client.openings.present(name, id)).promote({ force: true });
    return {};
  },
};

/** Accounts for the space of the volume. */
export const measureSpace: Call<{ isExact: boolean }, VolumeSpace> = {
  command: 36,
  kind: "read",
  isBulk: true,
  worksAtRest: true,
  isLong: true,
  request: openMessage("MeasureSpace", { isExact: bool }),
  reply: VolumeSpace,
  needs: ({ isExact }) => {
    // An exact count reads the whole volume in one call, so clients may not ask for it.
    if (isExact) throw needsDisk("an exact count of space");
    return [toRead("dataset", "*"), toRead("store", "*")];
  },
  run: ({ isExact }, { client: { volume } }) => volume.space({ exact: isExact }),
};

/** Returns the size and the free space of the volume. */
export const readStatfs: Call<object, VolumeStatfs> = {
  command: 174,
  kind: "read",
  request: Nothing,
  reply: VolumeStatfs,
  needs: () => [toRead("dataset", "*")],
  run: (_request, { client, signal }) => client.volume.statfs({ signal }),
};

function toCreate({ name, parents }: { readonly name: string; readonly parents: boolean }): readonly Need[] {
  const [top = name] = name.split("/");
  return (parents && top !== name ? [top, `${top}/*`] : [name]).map((each) => toWrite("dataset", each));
}

function propertiesOf({ isReadOnly, isPlaceholder, user }: PropertyChanges): DatasetProperties {
  return {
    ...(isReadOnly !== undefined && { readOnly: isReadOnly }),
    ...(isPlaceholder !== undefined && { placeholder: isPlaceholder }),
    user,
  };
}

function recordOf<T>(of: Kind<T>): Kind<Readonly<Record<string, T>>> {
  const pairs = listOf(openMessage<{ name: string; value: T }>("Property", { name: Word, value: of }));
  return {
    kind: pairs.kind,
    pack: (record) => pairs.pack(Object.entries(record).map(([name, value]) => ({ name, value }))),
    unpack: (data) => Object.fromEntries(pairs.unpack(data).map(({ name, value }) => [name, value])),
  };
}
