export { type Content, generatedContent } from "./content.ts";
export { AWS_SETTINGS, hasSeaweed, READER_KEY, startSeaweed, untilAccepted } from "./seaweed.ts";
export { type Behaviour, type SeenRequest, startTestOrigin, type TestOrigin } from "./test-origin.ts";
