// An in-memory SQLite database.
import { DatabaseSync } from 'node:sqlite';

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
    await use({ query: (sql) => Promise.resolve().then(() => ({ rows: rows(sql) })) });
  } finally {
    database.close();
  }
}
