// An in-memory SQLite database in a Python process, because Node.js 20 has none.
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { CHECKPOINT_DDL } from '../src/index.js';

const SERVER = `
import json, sqlite3, sys
connection = sqlite3.connect(":memory:", isolation_level=None)
connection.row_factory = sqlite3.Row
for line in sys.stdin:
    try:
        print(json.dumps([dict(row) for row in connection.execute(json.loads(line))]))
    except sqlite3.Error as error:
        print(json.dumps(str(error)))
`;

export interface Sqlite {
  query(sql: string): Promise<{ rows: object[] }>;
}

export async function withSqlite(use: (connection: Sqlite) => Promise<void>): Promise<void> {
  const server = spawn('python3', ['-uc', SERVER], { stdio: ['pipe', 'pipe', 'inherit'] });
  const answers = createInterface(server.stdout)[Symbol.asyncIterator]();
  async function query(sql: string) {
    server.stdin.write(`${JSON.stringify(sql)}\n`);
    const rows = JSON.parse(String((await answers.next()).value)) as object[] | string;
    if (typeof rows === 'string') throw new Error(rows);
    return { rows };
  }
  try {
    await query(CHECKPOINT_DDL);
    await use({ query });
  } finally {
    server.stdin.end();
  }
}
