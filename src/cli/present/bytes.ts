export { bytesText } from "../../core/bytes.ts";
