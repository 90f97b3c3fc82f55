/*
 * Loads the AWS SDK, an optional peer dependency: it is larger than all of Holdfast. The few calls that Holdfast makes are declared
 * here, so that Holdfast compiles without it.
 */
import type { IncomingMessage } from "node:http";
import { defer, OriginError } from "@holdfast/environment/internal";
import { DEFAULT_SILENCE_MS } from "../body.ts";
import { codeOf } from "../failures.ts";
import type { S3OriginOptions } from "../origin-options.ts";
import { proxyAgent } from "../proxy/proxy-agent.ts";
import { type Addressing, type Credentials, isTigris, Route, usualAddressing } from "./route.ts";
import { type Middleware, moveBodies, stateDigest } from "./transfer.ts";

const SDK_PACKAGE: string = "@aws-sdk/client-s3";

/** The connection pool settings that the SDK uses for its own HTTP agents. */
const POOL = { keepAlive: true, maxSockets: 50 };

/** A page of a listing. */
export interface S3Page {
  readonly Contents?: readonly { Key?: string; Size?: number; LastModified?: Date }[];
  readonly CommonPrefixes?: readonly { Prefix?: string }[];
  readonly EncodingType?: string;
  readonly IsTruncated?: boolean;
  readonly NextContinuationToken?: string;
}

type Operation<Output> = (input: object, options: { abortSignal: AbortSignal }) => Promise<Partial<Output>>;

/** The part of the SDK's class `S3` that origins and backups use. */
export interface S3Client {
  readonly config: {
    region(): Promise<string>;
    readonly credentials: Credentials;
    readonly systemClockOffset: number;
  };
  readonly middlewareStack: { add(middleware: Middleware, place: object): void };
  readonly headObject: Operation<{
    ContentLength: number;
    ETag: string;
    ContentType: string;
    CacheControl: string;
    ExpiresString: string;
    LastModified: Date;
    ChecksumSHA256: string;
    ChecksumType: string;
    $metadata: { requestId?: string };
  }>;
  readonly getObject: Operation<{ ETag: string; LastModified: Date; Body: IncomingMessage }>;
  readonly listObjectsV2: Operation<S3Page>;
  readonly putObject: Operation<{ ETag: string }>;
  readonly deleteObject: Operation<object>;
  readonly createMultipartUpload: Operation<{ UploadId: string }>;
  readonly uploadPart: Operation<{ ETag: string }>;
  readonly completeMultipartUpload: Operation<{ ETag: string }>;
  readonly abortMultipartUpload: Operation<object>;
  destroy(): void;
}

/** True for a bucket of S3 Express One Zone. Amazon reserves the suffix for those. */
export function isDirectoryBucket(bucket: string): boolean {
  return bucket.endsWith("--x-s3");
}

/** True for Amazon's general buckets. No others promise the order of a listing. */
export function listsInOrder(options: S3OriginOptions & { readonly bucket: string }): boolean {
  return ownEndpoint(options) === undefined && !isDirectoryBucket(options.bucket);
}

/** Makes each request see the writes of all regions. By default, a bucket of Tigris shows those of other regions late. */
export function askForConsistency(client: S3Client, options: S3OriginOptions): void {
  if (isTigris(ownEndpoint(options))) client.middlewareStack.add(askTigris, { step: "build" });
}

/**
 * Makes an S3 client. It repeats a refused request only after correcting the region, the addressing style or the
 * credentials ({@link Route}).
 */
export async function openClient(
  options: S3OriginOptions & { readonly addressing?: Addressing | undefined },
): Promise<S3Client> {
  const { endpoint, region, credentials, proxy, silenceMs = DEFAULT_SILENCE_MS } = options;
  const { S3 } = (await import(
    /* webpackIgnore: true */ /* turbopackIgnore: true */ /* @vite-ignore */ SDK_PACKAGE
  ).catch((cause: unknown) => {
    // Only the end of the error code is compared: the CommonJS build loads the SDK with `require`, whose code lacks the
    // prefix "ERR_".
    if (!codeOf(cause).endsWith("MODULE_NOT_FOUND")) throw cause;
    const message = `S3 needs one more package beside holdfast: npm install ${SDK_PACKAGE}`;
    throw new OriginError("ERR_HOLDFAST_ORIGIN_DENIED", message, {}, { cause });
  })) as { S3: new (config: object) => S3Client };
  const agentFor = (protocol: string): Promise<object | undefined> =>
    proxyAgent(protocol, { proxy, silenceMs, pool: POOL });
  const config = {
    requestHandler: { httpAgent: await agentFor("http:"), httpsAgent: await agentFor("https:") },
    ...(endpoint === undefined ? {} : { endpoint }),
    ...(credentials === undefined ? {} : { credentials: { ...credentials } }),
    // The SDK would read the file of credentials only once in a process.
    ignoreCache: true,
    maxAttempts: 1,
    // Several other servers refuse the checksums that the SDK would add.
    requestChecksumCalculation: "WHEN_REQUIRED",
    // The SDK need not validate the checksums of responses, because caches and backups verify whole files.
    responseChecksumValidation: "WHEN_REQUIRED",
  };
  const route = new Route(
    region ?? (await configuredRegion(new S3(config))),
    options.addressing ?? usualAddressing(ownEndpoint(options)),
  );
  const client = new S3({
    ...config,
    region: () => Promise.resolve(route.region),
    forcePathStyle: () => Promise.resolve(route.addressing === "path"),
  });
  const followRoute: Middleware = (next) => (command) =>
    route.follow(client.config.credentials, () => next(command));
  client.middlewareStack.add(followRoute, { step: "initialize" });
  client.middlewareStack.add(stateDigest, { step: "build" });
  client.middlewareStack.add(moveBodies, { step: "deserialize", priority: "low" });
  return client;
}

const askTigris: Middleware = (next) => (command) => {
  command.request.headers["x-tigris-consistent"] = "true";
  return next(command);
};

async function configuredRegion(probe: S3Client): Promise<string> {
  using _ = defer(() => probe.destroy());
  try {
    return await probe.config.region();
  } catch {
    // No region is configured. A request to us-east-1 is redirected to the bucket's own region.
    return "us-east-1";
  }
}

/** The server that is named in place of Amazon's, if any. */
function ownEndpoint({ endpoint }: S3OriginOptions): string | undefined {
  return (endpoint ?? process.env["AWS_ENDPOINT_URL_S3"] ?? process.env["AWS_ENDPOINT_URL"]) || undefined;
}
