export { memoryBudget } from "./budget.ts";
export { HEAP_LIMIT_BYTES, HEAP_ROOM_BYTES, pendingCalls, RUNNING_CALLS_MAX } from "./heap-limit.ts";
