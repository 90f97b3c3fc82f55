import { MessageChannel } from "node:worker_threads";
import { afterAll, describe, expect, test } from "vitest";
import * as allocExtent from "@holdfast/alloc-extent/internal";
import * as blockDevice from "@holdfast/block-device/internal";
import * as btree from "@holdfast/btree/internal";
import * as datasetEndpoints from "@holdfast/dataset-endpoints/internal";
import * as fuse from "@holdfast/fuse/internal";
import * as datasets from "@holdfast/datasets/internal";
import * as itemStore from "@holdfast/item-store/internal";
import { connectLocks, LockClient, NamedLockClient } from "@holdfast/lock-client";
import { LockRange } from "@holdfast/lock-protocol";
import { LockServer, NamedLockServer } from "@holdfast/lock-server";
import { openMember } from "@holdfast/member";
import * as netReliable from "@holdfast/net-reliable/internal";
import * as platformNode from "@holdfast/platform-node/internal";
import * as quorum from "@holdfast/quorum/internal";
import * as replication from "@holdfast/replication/internal";
import * as segment from "@holdfast/segment/internal";
import * as wireFormat from "@holdfast/wire-format/internal";
import { makeVolume } from "holdfast";
import { argument, optionsOf, testForgotten, testRefusals } from "./wrong-arguments.ts";

const { BTree } = btree;
const { DatasetKeys, datasetRange, prefixRange, userKey, userKeyBytes } = itemStore;
const { startClientSession, startServerSessions } = netReliable;
const { SegmentReader } = segment;
const { NO_BLOCK, packKey, struct, u64, unpackKey } = wireFormat;

const key = argument("key", new Uint8Array(32));
const signal = argument("signal", undefined, "undefined", "signal");
const ports = argument("ports", platformNode.nodePorts);
const range = argument("range", { start: new Uint8Array(32), end: new Uint8Array(32) });
const options = argument("options", {}, "object", "undefined");

describe("block-device", async () => {
  const device = await blockDevice.openBlockDevice("memory:calls?size=4K");
  // One outside of the device is an error of the device.
  const offset = argument("offsetBytes", 0n, "bigint", "negative");
  const calls = {
    openBlockDevice: {
      call: blockDevice.openBlockDevice,
      arguments: [argument("url", "memory:calls", "text"), options],
    },
    openNbdDevice: { call: blockDevice.openNbdDevice, arguments: [argument("url", "nbd:", "text"), options] },
    createVolumeFile: {
      call: blockDevice.createVolumeFile,
      arguments: [argument("path", "/nowhere/file", "text"), argument("sizeBytes", 4096n), options],
    },
    detectForeignSignature: {
      call: blockDevice.detectForeignSignature,
      arguments: [argument("device", device)],
    },
    warnOfMount: {
      call: blockDevice.warnOfMount,
      arguments: [argument("url", "memory:calls", "text"), argument("log", platformNode.processWarnings)],
    },
    isNbdUrl: { call: blockDevice.isNbdUrl, arguments: [argument("url", "nbd:", "text")] },
    usableMemoryBytes: { call: blockDevice.usableMemoryBytes, arguments: [] },
    removeMemoryDevice: {
      call: blockDevice.removeMemoryDevice,
      arguments: [argument("name", "nobody", "text")],
    },
    read: {
      call: device.read.bind(device),
      arguments: [offset, argument("into", new Uint8Array(512), "bytes")],
    },
    write: {
      call: device.write.bind(device),
      arguments: [offset, argument("bytes", new Uint8Array(512), "bytes"), argument("options", {}, "object")],
    },
  };
  testRefusals(calls);
  testForgotten(
    blockDevice,
    calls,
    `
    checkMayFlush checkMount readFolder readSome readSomeInPool syncInPool
    InFlight Negotiation ReplyParser containerMemory devicePath isOnLocalDisk keepsSockets lastingIdentity mountOf
    isOnNetwork mountHazards parseNbdUrl
    deviceNumberOf
    checkRoomForThread closeDescriptor isThreadPoolFull openDescriptor readTextFile realPath statDescriptor statFileSystem statLink statPath syncDescriptor writeSome
    syncNow threadPool
  `,
  );
});

describe("fuse", () => {
  const directory = argument("directory", "/nowhere/folder", "text");
  const fileSystem = { stat: () => {}, list: () => {}, open: () => {} };
  const calls = {
    mount: { call: fuse.mount, arguments: [directory, argument("fileSystem", fileSystem), options] },
    mountSupervised: {
      call: fuse.mountSupervised,
      arguments: [directory, argument("nodeArguments", ["serve.js"]), options],
    },
    serveMount: {
      call: fuse.serveMount,
      arguments: [argument("start", () => fileSystem, "function"), options],
    },
    whyNoMounts: { call: fuse.whyNoMounts, arguments: [] },
  };
  testRefusals(calls);
  testForgotten(fuse, calls, "");
});

describe("platform-node", () => {
  const { port1 } = new MessageChannel();
  const switchboard = new platformNode.Switchboard();
  const address = argument("address", "stream:nobody", "text");
  const accept = argument("accept", () => undefined, "function");
  const transport = platformNode.createNodeTransport();
  const calls = {
    createNodeTransport: { call: platformNode.createNodeTransport, arguments: [options] },
    "Transport.dial": { call: transport.dial.bind(transport), arguments: [address, signal] },
    "Transport.listen": { call: transport.listen.bind(transport), arguments: [address, accept] },
    "Switchboard.dial": { call: switchboard.dial.bind(switchboard), arguments: [address, signal] },
    "Switchboard.listen": { call: switchboard.listen.bind(switchboard), arguments: [address, accept] },
    messagePortStream: {
      call: platformNode.messagePortStream,
      arguments: [argument("port", port1), argument("peer", "peer", "text")],
    },
    pipeStream: { call: platformNode.pipeStream, arguments: [argument("ends", {})] },
    readMachineId: {
      call: platformNode.readMachineId,
      arguments: [argument("path", "/etc/machine-id", "text", "undefined")],
    },
    executableFenceAgent: {
      call: platformNode.executableFenceAgent,
      arguments: [
        argument("path", "/bin/true", "text"),
        argument("limitMs", 1, "count", "fraction", "undefined"),
      ],
    },
    ...optionsOf("createNodeTransport", (given) => platformNode.createNodeTransport(given), [
      argument("key", undefined, "bytes", "undefined"),
      argument("log", undefined, "undefined"),
      argument("keepsAlive", true, "boolean", "undefined"),
      argument("pollMaxUs", 0, "count", "fraction", "undefined"),
    ]),
  };
  testRefusals(calls);
  testForgotten(
    platformNode,
    calls,
    `
    isListening repeatTogether tryHandshake
    formatHostAddress isLoopback parseAddress
    NodeMemberSockets guardWordOf openFilesOf parseProcessStat wakeMembers
  `,
  );
});

describe("net-reliable", () => {
  const identity = { key: new Uint8Array(32) };
  const address = "stream:nobody";
  const transport = new platformNode.Switchboard();
  const session = startClientSession({ identity, address }, { ...platformNode.nodePorts, transport });
  const body = argument("body", new Uint8Array(8), "bytes");
  const client = (given: object): unknown =>
    startClientSession({ identity, address, ...given }, platformNode.nodePorts);
  const server = (given: object): unknown =>
    startServerSessions({ identity, listenAddress: address, ...given }, platformNode.nodePorts);
  session.close();
  const calls = {
    startClientSession: {
      call: startClientSession,
      arguments: [argument("options", { identity, address }, "object"), ports],
    },
    startServerSessions: {
      call: startServerSessions,
      arguments: [argument("options", { identity, listenAddress: address }, "object"), ports],
    },
    request: {
      call: session.request.bind(session),
      arguments: [argument("command", 1, "count"), body, signal],
    },
    streamBuffer: { call: netReliable.streamBuffer, arguments: [argument("sizeBytes", 1, "count")] },
    ...optionsOf("startClientSession", client, [
      argument("identity", identity, "object"),
      argument("address", address, "text"),
      argument("rid", 1n, "bigint", "undefined"),
      argument("isVoter", true, "boolean", "undefined"),
      argument("handle", () => undefined, "function", "undefined"),
    ]),
    ...optionsOf("startServerSessions", server, [
      argument("identity", identity, "object"),
      argument("listenAddress", address, "text"),
      argument("term", 1n, "bigint", "undefined"),
      argument("handle", () => undefined, "function", "undefined"),
    ]),
  };
  testRefusals(calls);
  testForgotten(
    netReliable,
    calls,
    `
    Backoff ClientMachine Liveness ServerConnection ServerMachine Session callErrorName
    challengeFrame checkSessionTiming commonPace completeIdentity cutCounts cutReason decodeGreetingPart
    greetingFrame isFinalRefusal isGreetingProven isPeersFault isWelcomeProven outOfRange
    overLimit refusalName rethrow unexpectedCommand welcomeFrame
    longerIdleness
  `,
  );
});

describe("quorum", async () => {
  const device = await blockDevice.openBlockDevice("memory:calls?size=4K");
  const ports = argument("ports", { device, random: platformNode.nodeRandom }, "object");
  const calls = {
    lead: { call: quorum.lead, arguments: [argument("options", {}, "object")] },
    formatElection: {
      call: quorum.formatElection,
      arguments: [ports, argument("state", new Uint8Array(0), "bytes", "undefined")],
    },
    openElection: { call: quorum.openElection, arguments: [argument("device", device)] },
    renewElection: { call: quorum.renewElection, arguments: [ports] },
  };
  testRefusals(calls);
  testForgotten(
    quorum,
    calls,
    `
    Beacons areTermsUsedUp isStillResting readRestingRecord Campaign Check Commit Election FlapHold Patience CommitRecordSearch Sightings TermSlotReading
    TermRecordReading TermSearch beaconBlocks checkQuorumTiming checkRecordFits countIds
    performRead performWrite runCheck driveToOutcome electionRegion findBeacon firstRecordHalf firstRecords firstTerm
    formatHintsAndSlots formatQuorum formatRecordsBehind halfOf lastTerm
    newElectionHeader newestWithin nextGeneration placeOf readBeacon
    readElectionHeader readHint findCurrentRecord readNewestRecord readRecord readRecordToRenew readSlot
    readTermStatus recordBlock renewQuorum renewalBlocks sealBeacon statusWithRecords
    sealElectionHeader sealHint sealMark sealPristine sealRecord splitterBlock startLeadership
    skippedHeartbeats standbysOf startVoter termUsage termsFor unlessDamaged
    Preparation TermKeeper TermWalk bankOf firstLimits generationOf isLastTerm isOfRenewedSlots keepingStep limitsBy
    bankNumber banksCount beginning endIn newestLap prepared recordRanges runReading splitterLap termAfter termsLeft useOf
    areaOf closedExtents extentArea extentWish isNeverOpened isRunningShort moveTo readyArea recordTerm termAtOrBelow withExtents
    readHintBlocks
  `,
  );
});

describe("btree", () => {
  const reader = {
    read: (): Promise<Uint8Array> => Promise.reject(new Error("an empty tree reads nothing")),
  };
  const tree = new BTree(NO_BLOCK, reader);
  const writer = { allocate: () => 1n, write: reader.read, free: () => undefined };
  const anyKey = argument("key", new Uint8Array(1), "bytes");
  const calls = {
    get: { call: tree.get.bind(tree), arguments: [anyKey] },
    TreeMirror: {
      call: (given: typeof reader) => new btree.TreeMirror(given),
      arguments: [argument("reader", reader)],
    },
    follow: {
      call: (root: typeof NO_BLOCK) => new btree.TreeMirror(reader).follow(root),
      arguments: [argument("root", NO_BLOCK)],
    },
    floor: { call: tree.floor.bind(tree), arguments: [anyKey] },
    ceiling: { call: tree.ceiling.bind(tree), arguments: [anyKey] },
    put: { call: tree.put.bind(tree), arguments: [anyKey, argument("value", new Uint8Array(1), "bytes")] },
    delete: { call: tree.delete.bind(tree), arguments: [anyKey] },
    scan: { call: tree.scan.bind(tree), arguments: [argument("range", {}, "object", "undefined")] },
    restore: { call: tree.restore.bind(tree), arguments: [argument("snapshot", tree.snapshot())] },
    flush: {
      call: tree.flush.bind(tree),
      arguments: [argument("writer", writer), argument("seq", 1n, "bigint")],
    },
  };
  testRefusals(calls);
  testForgotten(
    btree,
    calls,
    `
    BTree NodeCache TreeSnapshot decodeNode
  `,
  );
});

describe("alloc-extent", () => {
  const pool = new allocExtent.MemberPool();
  const set = new allocExtent.ExtentSet();
  const extent = argument("extent", { start: 1n, lengthBlocks: 1 });
  const calls = {
    checkExtent: { call: allocExtent.checkExtent, arguments: [extent] },
    "ExtentSet.add": { call: set.add.bind(set), arguments: [extent] },
    "ExtentSet.remove": { call: set.remove.bind(set), arguments: [extent] },
    "MemberPool.put": { call: pool.put.bind(pool), arguments: [extent] },
    "MemberPool.take": { call: pool.take.bind(pool), arguments: [argument("blocks", 1, "count")] },
  };
  testRefusals(calls);
  testForgotten(
    allocExtent,
    calls,
    `
    FreeSpace MetadataGrant coveringExtents extentBetween extentCovers extentEnd extentsOverlap
    isQuarantineAlarming quarantineEntry quarantineKey quarantineRange quarantineValue
    quarantineWith quarantineWithout restOf wholeChunks
  `,
  );
});

describe("lock-protocol, lock-client, lock-server", () => {
  const config = argument("config", {});
  testRefusals({
    LockRange: { call: (given: typeof range.right) => new LockRange(given as LockRange), arguments: [range] },
    LockClient: {
      call: (given: ConstructorParameters<typeof LockClient>[0]) => new LockClient(given),
      arguments: [config],
    },
    NamedLockClient: {
      call: (given: ConstructorParameters<typeof NamedLockClient>[0]) => new NamedLockClient(given),
      arguments: [argument("options", {}, "object")],
    },
    NamedLockServer: {
      call: (given: ConstructorParameters<typeof NamedLockServer>[0]) => new NamedLockServer(given),
      arguments: [argument("options", {}, "object")],
    },
    LockServer: {
      call: (given: ConstructorParameters<typeof LockServer>[0]) => new LockServer(given),
      arguments: [config],
    },
  });
});

describe("replication", () => {
  // What sides say of their datasets is refused by an error of its own: they may be other machines.
  const plan = { sender: [], receiver: undefined, baseIsNewest: true, ranges: true };
  const pruning = { versions: [], rules: [], isOwn: () => true, protectedGuids: [] };
  const calls = {
    planDataset: { call: replication.planDataset, arguments: [argument("input", plan)] },
    parseDatasetFilter: {
      call: replication.parseDatasetFilter,
      arguments: [argument("rules", {}, "object")],
    },
    parseDatasetMapping: {
      call: replication.parseDatasetMapping,
      arguments: [argument("rules", {}, "object")],
    },
    checkDatasetMapping: {
      call: replication.checkDatasetMapping,
      arguments: [argument("mapping", () => undefined, "function"), argument("paths", [], "array")],
    },
    parseKeepRules: { call: replication.parseKeepRules, arguments: [argument("texts", [])] },
    planPruning: { call: replication.planPruning, arguments: [argument("input", pruning)] },
    replicate: { call: replication.replicate, arguments: [argument("options", {}, "object")] },
  };
  testRefusals(calls);
  testForgotten(
    replication,
    calls,
    `
    checkPartial checkVersions connectEndpoint endpointBelow serveEndpoint withPatience namesText objectsText
    findFlaw findTear isFormerMain markOf replicaGroups restorableGuids restoreWords snapshotsOf
    changeDataset keepUnfinishedAt remedyCommand
  `,
  );
});

describe("dataset-endpoints", () => {
  const calls = {
    zfsEndpoint: {
      call: datasetEndpoints.zfsEndpoint,
      arguments: [argument("options", { root: "tank/home" }, "object")],
    },
    btrfsEndpoint: {
      call: datasetEndpoints.btrfsEndpoint,
      arguments: [argument("options", { root: "/home" }, "object")],
    },
  };
  testRefusals(calls);
  testForgotten(datasetEndpoints, calls, "");
});

describe("segment", async () => {
  const device = await blockDevice.openBlockDevice("memory:calls?size=4K");
  const calls = {
    "SegmentReader.open": {
      call: SegmentReader.open.bind(SegmentReader),
      arguments: [argument("device", device), argument("fsid", 1n, "bigint"), argument("ref", {}, "object")],
    },
  };
  testRefusals(calls);
  testForgotten(
    segment,
    calls,
    `
    BlockCache CursorAtPosition KeyProbe Salvage SegmentWriter isBadRead compareKeysAt ConcatenatedCursor concatenateCursors copyKeyAt keyAt mergeCursors
    noPosition positioned seqAt valueAt comparePositions compareTailsAt hasLifetime lifetimeAt readLifetime withLifetime cutsOf leastSegmentBlocks seqOfCuts
    RowBuffer cutAt setCutsAt sinceAt HeldKey copyWords blocksFor hasLifetimeAt earliestEndMs
    isUnreadable readAroundBadBlocks borrowBuffer onBorrowing returnBuffer
  `,
  );
});

describe("item-store", async () => {
  const url = "memory:item-store?size=64M";
  await makeVolume(url);
  const device = await blockDevice.openBlockDevice(url);
  const member = await openMember({ ...platformNode.nodePorts, device, listenAddress: "tcp://127.0.0.1:0" });
  const { store } = member;
  afterAll(() => member.close());
  const dataset = argument("dataset", 1n, "bigint");
  const keys = new DatasetKeys(1n);
  const calls = {
    checkSnapshotName: {
      call: (name: string) => itemStore.checkSnapshotName("name", name),
      arguments: [argument("name", "monday", "text")],
    },
    checkGuid: {
      call: (guid: string) => itemStore.checkGuid("guid", guid),
      arguments: [argument("guid", "0".repeat(32), "text")],
    },
    "ItemStore.get": { call: store.get.bind(store), arguments: [key, signal] },
    "ItemStore.view": {
      call: store.view.bind(store),
      arguments: [key, argument("read", () => undefined, "function"), signal],
    },
    "ItemStore.tryGet": { call: store.tryGet.bind(store), arguments: [key] },
    "ItemStore.transact": {
      call: store.transact.bind(store),
      arguments: [argument("operations", [], "array"), signal],
    },
    "ItemStore.transaction": {
      call: store.transaction.bind(store),
      arguments: [argument("run", () => Promise.resolve(), "function"), signal],
    },
    "ItemStore.scan": { call: store.scan.bind(store), arguments: [range, options] },
    "ItemStore.invalidate": {
      call: store.invalidate.bind(store),
      arguments: [range, argument("to", "null")],
    },
    "DatasetKeys.key": { call: keys.key.bind(keys), arguments: [argument("key", "key", "text", "bytes")] },
    userKey: { call: userKey, arguments: [dataset, argument("bytes", new Uint8Array(1), "bytes")] },
    userKeyBytes: { call: userKeyBytes, arguments: [key] },
    datasetRange: { call: datasetRange, arguments: [dataset] },
    prefixRange: { call: prefixRange, arguments: [dataset, argument("prefix", new Uint8Array(1), "bytes")] },
  };
  testRefusals(calls);
  testForgotten(
    { ...itemStore, ...datasets },
    calls,
    `
    PagedWatcher hasEndedAtSignal logKey parsePosition CallMeter addTallies byCallKind callsIn tallyBetween
    Catalog Dataset checkChangeFields mistakeInCounting mistakeInDuration mistakeInLifetime mistakeInRange refusalOf
    WriteSize encodeChanges farTooLarge leastWriteBytes
    EntryBuilder ItemTable ItemsAtRest Journal LockRanges ReadCache TableCursor datasetOf
    entryItemsBytesMax entrySizeBlocks halfOfEpoch hasUserKey lostItemsOf lostItemsText shownKey itemSizeBytes lockRangeOf partHas partLockName partOfLock
    keysOfSpan leadingKeys placeOfLock
    createOptionsOf deletedRangeOf itemRangeOf scanOptionsOf planOf checkStoredLength isWaiting itemsOf ownEntryOf pagesOf
    isPlaceIn openCursor putOptionsOf isEntryWritten Across acrossStore AnyDataset MemberItems changesOf stepsOf
    checkLifetime storedValueOf userValueOf writeOptionsOf
    ItemCatalog checkDatasetName datasetOfItemLock gateLockOf isDatasetName itemLockOf writeBanOf isWriteBan
    isShortOfSpace parseJournalHalf replayJournal salvageJournal verifyJournal visitItems writeSegments ReadCacheBudget ReadCachePool onBorrowing AttemptWeight PastItems unknownBase
    checkIdCount checkSnapshotDatasets ownOptions propertiesOf wantedChanges wantedBase wantedSnapshot
    checkAwaited codecOf deleteRange encodeWith
    portOf partOf readPresent runAttempts TransactionPort decodeEntry decodeKey decodeLent decodeValue decodeValues decodeWatcher
    flushedCountAt hasValidEnd withDurability
    FrameReader callBytes decodeRequest decodeVerdicts encodeAnswer encodeRequest encodeVerdicts verdictsFor writeByLane
    areSnapshotsAllowed isTemporarySnapshot temporarySnapshotName
    Expectation expectationOf getterOf hasHiddenFields isPlain isThenable encodeUserJson kindOf parseJson placeOf
    checkStep incrementTogether callProcedure mayWrite textReadsOf
    plausibleKeysOf openEntry cutsOfEntry keysOfRun runOf familyNameOf familyOf isPermanent shippedBytes isShippable isFolderBatch
    Shortage hullOf keyName hasUserKeyAt userKeyAt userKeyLength
    isCopySnapshot isUnreadableJournal DecodedWatcher WatcherAround PendingCalls cutOffIn putNewest isCollection takeReadView
    beginningAgain missingValueIn buildKeysOf checkKeepable isValuesMark
    DatasetPort copyOf pastOf watchDataset writeChanges collectionRefusal namesMark sparedBlocksMax
    DatasetExistence PortReads TransactionAttempt VisitedRows apply cancelled checkMarkKept checkTextOrBytes
    countOf digitsOf encodeBytes existenceOf isMinusZero readEach sumOf writeDuring
    AliveTally CommitDeadlines DatasetGates DeletedStretches GroupCommit IdPools JournalSize Lifetimes LogReader LogWriter ManifestRefresh Memtables
    MergePace NameQueues OpenSegments Past ReadView Reads Reaper ScanPace SegmentLookup ShortPass SparedSegments StaleRetry Wakes Walk acquireAll
    bytesOfName checkedSizeBytes datasetOfGate hasEnded inKeyOrder inSameReadView incremented isSameValue isSmallVolume itemsOfResult outlasts
    overlapOf overtakers ownOperations ownerOfSlot passed placeOfKey rangeName rangeNames readAtOneMoment releaseAll rest resultInSlot slotItem
    slotKey spanLockOf submit takesLongValues tooLarge tryAcquireAll want keyCallsOf
  `,
  );
});

describe("wire-format", () => {
  const Vote = struct<{ readonly term: bigint }>("Vote", { term: u64 });
  const calls = {
    sealBlock: {
      call: wireFormat.sealBlock,
      arguments: [argument("identity", {}, "object"), argument("payload", new Uint8Array(8), "bytes")],
    },
    openBlock: {
      call: wireFormat.openBlock,
      arguments: [argument("block", new Uint8Array(8), "bytes"), argument("expected", {}, "object")],
    },
    packKey: { call: packKey, arguments: [argument("fields", {}, "object")] },
    toKey: { call: wireFormat.toKey, arguments: [argument("value", "text", "text", "bytes")] },
    fromKey: { call: wireFormat.fromKey, arguments: [key] },
    encodeFrame: {
      call: wireFormat.encodeFrame,
      arguments: [argument("header", {}, "object"), argument("body", new Uint8Array(8), "bytes")],
    },
    decodeFrame: { call: wireFormat.decodeFrame, arguments: [argument("bytes", new Uint8Array(8), "bytes")] },
    unpackKey: { call: unpackKey, arguments: [key] },
    "struct.decode": {
      call: (bytes: Uint8Array) => Vote.decode(bytes),
      arguments: [argument("bytes", new Uint8Array(8), "bytes")],
    },
    ...optionsOf("struct.encode", (given) => Vote.encode(given as { readonly term: bigint }), [
      argument("term", 1n, "bigint"),
    ]),
  };
  testRefusals(calls);
  testForgotten(
    wireFormat,
    calls,
    `
    checkField checkKind
    FrameParser array batchLength batchRecvSeq batchSeq binary blob bytes checkKey checkRange
    compareBytes copyRange counterAt crc32c crc32cOfView equalBytes
    formatHash frameBytesAt frameIdAt frameSpace framesChecksum hash128 initialLanes keyAfter
    checkShortKey isKey isPageAligned nextKey previousKey
    keyBefore list makeLanes message openMessage openReferencedBlock optional parseFrame
    putCounter rangeHas rangesOverlap readVerified refTo resealBlock reusedFrame 
    string text toHex verifyBatch webAssemblyHost wideChecksum writeBatchHeader writeFrame
    xxhash32
  `,
  );
});

test.each([
  ["localhost:7700", "is not of the form"],
  ["tcp://127.0.0.1:0", "is not of the form"],
  ["tls://127.0.0.1:7700", "TLS needs the key"],
])("connectLocks refuses the address %s, and does not wait", (address, cause) => {
  expect(() =>
    connectLocks({ identity: { key: new Uint8Array(32) }, address }, platformNode.nodePorts),
  ).toThrow(cause);
});
