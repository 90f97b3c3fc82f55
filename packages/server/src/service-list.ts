import { AccountService } from "./accounting/account-service.ts";
import { ContinuousBackupService } from "./backup/continuous-backup-service.ts";
import { FetchClaimService } from "./caches/fetch-claim-service.ts";
import { RangeLockService } from "./locks/range-lock-service.ts";
import { DamageService } from "./damage/damage-service.ts";
import { CatalogService } from "./datasets/catalog-service.ts";
import { SweepService } from "./datasets/sweep-service.ts";
import { DatasetService } from "./datasets/dataset-service.ts";
import { ManifestService } from "./manifest/manifest-service.ts";
import { CompanyService } from "./membership/company-service.ts";
import { ItemOwnerService } from "./membership/item-owner-service.ts";
import { PaceService } from "./membership/pace-service.ts";
import { ReceiptService } from "./membership/receipt-service.ts";
import { StandbyService } from "./membership/standby-service.ts";
import { ActivityService } from "./monitoring/activity-service.ts";
import { BackupService } from "./monitoring/backup-service.ts";
import { DurabilityService } from "./monitoring/durability-service.ts";
import { InventoryService } from "./monitoring/inventory-service.ts";
import { NamedLockService } from "./named-locks/named-lock-service.ts";
import { ObjectReaderService } from "./objects/reader-service.ts";
import { ObjectWriterService } from "./objects/writer-service.ts";
import { OperationService } from "./operations/operation-service.ts";
import { ReceiveService } from "./receives/receive-service.ts";
import { type Service, type ServiceContext, Services } from "./service.ts";
import { SnapshotService } from "./snapshots/snapshot-service.ts";
import { GrowthService } from "./space/growth-service.ts";
import { SpaceService } from "./space/space-service.ts";
import { SparingService } from "./space/sparing-service.ts";
import { HungDeviceService } from "./stalls/hung-device-service.ts";
import { WatchService } from "./watches/watch-service.ts";

/** Add a new service here. Hooks are called in this order. */
const SERVICES: readonly (new (context: ServiceContext) => Service)[] = [
  RangeLockService,
  NamedLockService,
  ItemOwnerService,
  SpaceService,
  SparingService,
  GrowthService,
  AccountService,
  ActivityService,
  BackupService,
  DurabilityService,
  InventoryService,
  CatalogService,
  DatasetService,
  SweepService,
  ManifestService,
  DamageService,
  SnapshotService,
  ContinuousBackupService,
  ReceiveService,
  OperationService,
  ReceiptService,
  WatchService,
  ObjectReaderService,
  ObjectWriterService,
  FetchClaimService,
  CompanyService,
  StandbyService,
  PaceService,
  HungDeviceService,
];

/** Creates the services of one reign. */
export function createServices(context: ServiceContext): Services {
  return new Services(SERVICES.map((Kind) => new Kind(context)));
}
