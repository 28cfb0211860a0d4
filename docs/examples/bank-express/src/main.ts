import { once } from 'node:events';
import { PGlite } from '@electric-sql/pglite';
import express, { type ErrorRequestHandler } from 'express';
import { type Command, Rejection, VarveClient } from 'varve-client';
import { z } from 'zod';
import { Account, deposit, transfer, withdraw } from './account.ts';
import { defineBookings, totals } from './bookings.ts';
import { redeem } from './vouchers.ts';
import { welcome } from './welcome.ts';

const { VARVE_TARGET = '127.0.0.1:4700', VARVE_LOG = `bank-${Date.now()}`, PORT = '3000' } = process.env;
const varve = new VarveClient({ targets: VARVE_TARGET, log: VARVE_LOG });
await varve.logs.create(VARVE_LOG);
const database = await PGlite.create();
const bookings = await defineBookings(varve, database);

const account = z.string().regex(/^account\/\w+$/);
const amount = z.int().positive();
const app = express().use(express.json());

function post<T>(path: string, body: z.ZodType<T>, command: (body: T) => Command) {
  app.post(path, async (request, response) => {
    const result = await varve.decide(command(body.parse(request.body)));
    try {
      await bookings.waitFor(result);
      response.sendStatus(204);
    } catch (error) {
      // The command has committed, so the caller must not repeat it.
      console.warn(error);
      response.sendStatus(202);
    }
  });
}

post('/deposits', z.object({ account, amount }), (body) => deposit(body.account, body.amount));
post('/withdrawals', z.object({ account, amount }), (body) => withdraw(body.account, body.amount));
post('/transfers', z.object({ payer: account, payee: account, amount }), (body) =>
  transfer(body.payer, body.payee, body.amount),
);
post('/vouchers', z.object({ account, code: z.string().min(1) }), (body) => redeem(body.account, body.code));
app.get('/accounts/:name', async ({ params }, response) =>
  response.json(await varve.load(Account, `account/${params.name}`)),
);
app.get('/totals', async (_request, response) => response.json(await totals(database)));

const explain: ErrorRequestHandler = (error, _request, response, next) => {
  if (error instanceof Rejection) response.status(409).json({ rejected: error.message });
  else if (error instanceof z.ZodError) response.status(400).json({ invalid: z.prettifyError(error) });
  else next(error);
};
const server = app.use(explain).listen(Number(PORT), '127.0.0.1');
await once(server, 'listening');
console.log(`listening on port ${PORT}`);

const stop = new AbortController();
for (const name of ['SIGINT', 'SIGTERM']) process.once(name, () => server.close(() => stop.abort()));
await Promise.all([bookings.run({ signal: stop.signal }), welcome(varve, stop.signal)]);
varve.close();
await database.close();
