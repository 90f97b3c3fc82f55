export { type Content, generatedContent } from "./content.ts";
export { type Behaviour, type SeenRequest, startTestOrigin, type TestOrigin } from "./test-origin.ts";
