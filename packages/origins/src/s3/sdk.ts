/*
 * Loads the AWS SDK, an optional peer dependency: it is larger than all of Holdfast. The few calls that the driver makes are declared
 * here, so that Holdfast compiles without it.
 */
import type { IncomingMessage } from "node:http";
import { OriginError } from "@holdfast/environment";
import { codeOf } from "../failures.ts";
import type { S3OriginOptions } from "../origins.ts";

const SDK_PACKAGE: string = "@aws-sdk/client-s3";

type Operation<Output> = (input: object, options: { abortSignal: AbortSignal }) => Promise<Partial<Output>>;

/** The part of the SDK's class `S3` that the driver uses. */
export interface S3Client {
  readonly config: { region(): Promise<string> };
  readonly headObject: Operation<{
    ContentLength: number;
    ETag: string;
    ContentType: string;
    CacheControl: string;
    LastModified: Date;
    ChecksumSHA256: string;
    ChecksumType: string;
  }>;
  readonly getObject: Operation<{ ETag: string; Body: IncomingMessage }>;
  readonly listObjectsV2: Operation<{
    Contents: readonly { Key: string; Size: number; LastModified?: Date }[];
    CommonPrefixes: readonly { Prefix: string }[];
    EncodingType: string;
    NextContinuationToken: string;
  }>;
  destroy(): void;
}

/** What the SDK adds to its errors. */
export interface SdkError extends Error {
  readonly $response?: { readonly statusCode: number; readonly headers: Record<string, string> };
}

/** Makes a client that tries each request once. */
export async function openClient({ endpoint, region, credentials }: S3OriginOptions): Promise<S3Client> {
  const { S3 } = (await import(
    /* webpackIgnore: true */ /* turbopackIgnore: true */ /* @vite-ignore */ SDK_PACKAGE
  ).catch((cause: unknown) => {
    // The CommonJS build requires it, and gets the code without its prefix.
    if (!codeOf(cause).endsWith("MODULE_NOT_FOUND")) throw cause;
    const message = `S3 origins need one more package beside holdfast: npm install ${SDK_PACKAGE}`;
    throw new OriginError("ERR_HOLDFAST_ORIGIN_DENIED", message, {}, { cause });
  })) as { S3: new (config: object) => S3Client };
  const config = {
    ...(endpoint === undefined ? {} : { endpoint }),
    ...(credentials === undefined ? {} : { credentials: { ...credentials } }),
    // Other servers seldom have a host name for each bucket.
    forcePathStyle: Boolean(
      endpoint ?? process.env["AWS_ENDPOINT_URL_S3"] ?? process.env["AWS_ENDPOINT_URL"],
    ),
    followRegionRedirects: true,
    maxAttempts: 1,
    // The cache verifies the digest of the whole object.
    responseChecksumValidation: "WHEN_REQUIRED",
  };
  const client = new S3(region === undefined ? config : { ...config, region });
  try {
    await client.config.region();
    return client;
  } catch {
    // No region is configured. This one redirects to the bucket's own.
    client.destroy();
    return new S3({ ...config, region: "us-east-1" });
  }
}
