// An in-memory SQLite database with the checkpoint table.
import { DatabaseSync } from 'node:sqlite';
import { CHECKPOINT_DDL } from '../src/index.js';

export interface Sqlite {
  query(sql: string): Promise<{ rows: object[] }>;
}

export async function withSqlite(use: (connection: Sqlite) => Promise<void>): Promise<void> {
  const database = new DatabaseSync(':memory:');
  // Its rows have no prototype, which assertions would notice.
  const rows = (sql: string) =>
    database
      .prepare(sql)
      .all()
      .map((row) => ({ ...row }));
  try {
    database.exec(CHECKPOINT_DDL);
    await use({ query: (sql) => Promise.resolve().then(() => ({ rows: rows(sql) })) });
  } finally {
    database.close();
  }
}
