import type { DatabaseOperation } from "../../src/ports/database.ts";
import { FaultyLevel } from "./faulty-level.ts";

/** Fails to store the key space, which a founder writes after it has begun to listen for peers. */
export class LateFailingLevel extends FaultyLevel {
  override async batch(operations: DatabaseOperation[]): Promise<void> {
    if (operations.some(({ key }) => key.startsWith("task!"))) {
      throw new Error("IO error: Input/output error");
    }
    await super.batch(operations);
  }
}
