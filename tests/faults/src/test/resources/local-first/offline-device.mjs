// The device of MoveUnderLoadTest: node offline-device.mjs GATEWAY LOG leave|return
// It keeps its buffer in the working directory, and prints its errors and the forms that it shows.
import { setTimeout as sleep } from 'node:timers/promises';
import { fileStore, openVarve } from '../../../../../../client/local/src/index.js';

const [gateway, log, step] = process.argv.slice(2);
const device = await openVarve({ gateway, log, store: fileStore('device'), onError: console.error });
const forms = device.source('forms');
const form = (/** @type {string} */ key) => ({ type: 'Filled', key, data: 1 });
await forms.ready;

if (step === 'leave') {
  device.simulateOffline(true);
  await forms.append(form('kept'));
  await forms.append(form('erased'));
  // The device never reads these two back, so it keeps them, and would resend them to a log that lacks them.
  forms.close();
  device.simulateOffline(false);
  await device.drained();
  device.simulateOffline(true);
  await device.source('forms').append(form('unsent'));
} else {
  await device.drained();
  while (!forms.caughtUp || forms.position < (forms.state.get('unsent')?.position ?? Infinity)) {
    await sleep(20);
  }
  await device.drained();
  console.log([...forms.state.keys()].join());
}
await device.close();
