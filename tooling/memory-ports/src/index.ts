export * from "./manual-clock.ts";
export * from "./memory-network.ts";
export * from "./memory-session-ports.ts";
export * from "./seeded-random.ts";
export * from "./memory-datasets.ts";
export * from "./memory-device.ts";
export * from "./sparse-device.ts";
export * from "./test-processes.ts";
