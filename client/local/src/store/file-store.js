import { UTF8, utf8Length } from '../encoding.js';
import { closedError, invalid, VarveError } from '../errors.js';
import { nodeModule, uuid } from '../runtime.js';
import { BufferModel } from './buffer-model.js';
import { MemoryBackend } from './memory-store.js';
import { Store } from './store.js';

const FILE_LIMITS = Object.freeze({
  compactBytes: 4 * 1024 * 1024, // a journal below this is left alone
  compactFactor: 4, // and one that is less than this many times what it was when it was written
  leaseMs: 30_000, // after which the lock of a process that cannot be asked about is free
  beatMs: 3_000,
});

const CRC_TABLE = Uint32Array.from({ length: 256 }, (_, n) => {
  for (let k = 0; k < 8; k++) n = n & 1 ? 0xedb88320 ^ (n >>> 1) : n >>> 1;
  return n >>> 0;
});

function crc32(bytes) {
  let crc = 0xffffffff;
  for (let i = 0; i < bytes.length; i++) crc = CRC_TABLE[(crc ^ bytes[i]) & 0xff] ^ (crc >>> 8);
  return (crc ^ 0xffffffff) >>> 0;
}

/** One line of a journal: the CRC-32 of the JSON in hex, a blank, the JSON, a line feed. */
function journalLine(json) {
  return `${crc32(UTF8.encode(json)).toString(16).padStart(8, '0')} ${json}\n`;
}

/** The ops of a line, or null when it is not whole. */
function parseJournalLine(bytes) {
  if (bytes.length < 10 || bytes[8] !== 32) return null;
  const json = bytes.subarray(9);
  if (String.fromCharCode(...bytes.subarray(0, 8)) !== crc32(json).toString(16).padStart(8, '0')) return null;
  return JSON.parse(new TextDecoder().decode(json));
}

/**
 * A directory that one process at a time uses. Locks are files `lock-N` with who holds them; the highest N counts.
 * To take a stale one over is to create the next N, which only one process can: so no two ever hold it, whoever was
 * slow in between. The last file stays when the lock is given up, marked as released, so that N only grows.
 */
class DirectoryLock {
  #node;
  #dir;
  #path = null;
  #beat = null;

  constructor(node, dir) {
    this.#node = node;
    this.#dir = dir;
  }

  async acquire() {
    const { fsp, path } = this.#node;
    const me = JSON.stringify({ ...(await this.#self(this.#node.process.pid)), nonce: uuid() });
    for (;;) {
      const numbers = await this.#numbers();
      const highest = numbers.at(-1) ?? 0;
      if (highest > 0) await this.#refuseIfHeld(path.join(this.#dir, `lock-${highest}`));
      const mine = path.join(this.#dir, `lock-${highest + 1}`);
      const draft = path.join(this.#dir, `.lock-${this.#node.process.pid}-${uuid()}`);
      await fsp.writeFile(draft, me, { mode: 0o600 });
      try {
        await fsp.link(draft, mine); // with its content, or not at all
      } catch (error) {
        if (error.code === 'EEXIST') continue;
        throw error;
      } finally {
        await fsp.rm(draft, { force: true });
      }
      if ((await this.#numbers()).at(-1) > highest + 1) {
        await fsp.rm(mine, { force: true }); // somebody went past while we looked at a file that is gone
        continue;
      }
      for (const number of numbers) await fsp.rm(path.join(this.#dir, `lock-${number}`), { force: true });
      this.#path = mine;
      this.#beat = setInterval(() => fsp.utimes(mine, new Date(), new Date()).catch(() => {}), FILE_LIMITS.beatMs);
      this.#beat.unref();
      return;
    }
  }

  /** Fails when the lock was taken over, which takes a pause longer than the lease. */
  check() {
    if (this.#path === null || !this.#node.fs.existsSync(this.#path)) {
      throw new VarveError('STORE_LOCKED', `${this.#dir} was taken over by another process while this one was paused`);
    }
  }

  async release() {
    clearInterval(this.#beat);
    if (this.#path !== null) await this.#node.fsp.writeFile(this.#path, '{"released":true}').catch(() => {});
    this.#path = null;
  }

  async #numbers() {
    const names = await this.#node.fsp.readdir(this.#dir);
    return names.map((n) => /^lock-(\d+)$/.exec(n)?.[1]).filter(Boolean).map(Number).sort((a, b) => a - b);
  }

  async #refuseIfHeld(file) {
    let holder;
    let age;
    try {
      holder = JSON.parse(await this.#node.fsp.readFile(file, 'utf8'));
      age = Date.now() - (await this.#node.fsp.stat(file)).mtimeMs;
    } catch (error) {
      if (error.code === 'ENOENT' || error instanceof SyntaxError) return; // gone, or its writer's machine went down
      throw error;
    }
    if (holder.released) return;
    const here = await this.#self(holder.pid);
    // Process ids mean something only within one boot and one namespace.
    const comparable = holder.boot === here.boot && holder.namespace === here.namespace;
    const held = comparable ? here.started !== null && here.started === holder.started : age < FILE_LIMITS.leaseMs;
    if (held) {
      throw new VarveError(
        'STORE_LOCKED',
        `${this.#dir} is in use by process ${holder.pid}${comparable ? '' : ' of another host or container; if that is gone, try again in 30 seconds'}`,
      );
    }
  }

  /** Who a process is, such that no other is the same; `started` is null when there is none of that id. */
  async #self(pid) {
    const { fsp, os, process } = this.#node;
    const read = (file) => fsp.readFile(file, 'utf8').catch(() => null);
    const boot = (await read('/proc/sys/kernel/random/boot_id'))?.trim() ?? os.hostname();
    const namespace = await fsp.readlink('/proc/self/ns/pid').catch(() => '');
    const stat = await read(`/proc/${pid}/stat`);
    let started = null;
    if (stat !== null) {
      const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
      if (fields[0] !== 'Z') started = fields[19];
    } else if (namespace === '') {
      try {
        process.kill(pid, 0);
        started = 'alive';
      } catch (error) {
        if (error.code === 'EPERM') started = 'alive';
      }
    }
    return { pid, started, boot, namespace };
  }
}

const SETTING_FILES = { keys: 'key.json', places: 'places.json', users: 'users.json' };

/**
 * Tables in memory with a journal, one line for each transaction, that is synced before a change is said to be made.
 * `journal-N` with the highest N counts; compacting writes N + 1.
 * A line is written only after the one before it was synced, so only the last can be torn.
 */
class FileBackend extends MemoryBackend {
  #dir;
  #isRoot;
  #node = null;
  #lock = null;
  #file = null;
  #number = 0;
  #size = 0;
  #sizeWhenWritten = 0;
  #broken = null;

  constructor(root, name) {
    super();
    this.#dir = root + name.replaceAll('~', '/other-');
    this.#isRoot = name === '';
  }

  async open() {
    const [fs, fsp, path, os, process] = ['fs', 'fs/promises', 'path', 'os', 'process'].map(nodeModule);
    this.#node = { fs, fsp, path, os, process };
    await fsp.mkdir(this.#dir, { recursive: true, mode: 0o700 });
    const lock = new DirectoryLock(this.#node, this.#dir);
    await lock.acquire();
    this.#lock = lock;
    try {
      await this.#recover();
      return this;
    } catch (error) {
      await this.#file?.close().catch(() => {});
      await lock.release();
      throw error;
    }
  }

  async close() {
    await this.queue.run(() => (this.#broken ??= closedError()));
    await this.#file?.close().catch(() => {});
    this.#file = null;
    await this.#lock?.release();
    this.#lock = null;
  }

  settings = {
    get: (name) => this.#json(SETTING_FILES[name]),
    change: (name, change) => this.queue.run(async () => {
      const before = await this.settings.get(name);
      const value = change(before);
      if (value === undefined) await this.#node.fsp.rm(this.#node.path.join(this.#dir, SETTING_FILES[name]), { force: true });
      else if (JSON.stringify(value) !== JSON.stringify(before)) await this.#replace(SETTING_FILES[name], JSON.stringify(value));
      return value;
    }),
  };

  async #json(file) {
    const { fsp, path } = this.#node;
    try {
      return JSON.parse(await fsp.readFile(path.join(this.#dir, file), 'utf8'));
    } catch (error) {
      if (error.code === 'ENOENT') return null;
      throw new VarveError('STORE_CORRUPT', `${path.join(this.#dir, file)} cannot be read: ${error.message}`, { cause: error });
    }
  }

  async destroy() {
    const { fsp, path } = this.#node;
    await fsp.rm(this.#isRoot ? path.join(this.#dir, `journal-${this.#number}`) : this.#dir, { recursive: true, force: true });
  }

  commit = async (writes) => {
    if (this.#broken !== null) throw this.#broken;
    await this.#writeLine(JSON.stringify(writes)).catch((error) => this.#takeBack(error));
    if (this.#size > FILE_LIMITS.compactBytes && this.#size > FILE_LIMITS.compactFactor * this.#sizeWhenWritten) await this.#compact().catch((error) => (this.#broken = error));
  };

  /** Writes the journal anew, without what was taken out of the tables. */
  async scrub() {
    await this.queue.run(() => this.#broken ?? this.#compact());
  }

  async #writeLine(json) {
    this.#lock.check();
    const line = UTF8.encode(journalLine(json));
    for (let at = 0; at < line.length; ) {
      at += (await this.#file.write(line, at, line.length - at, this.#size + at)).bytesWritten;
    }
    await this.#file.datasync();
    this.#size += line.length;
  }

  /** What could not be written is taken back. */
  async #takeBack(error) {
    const full = ['ENOSPC', 'EDQUOT', 'EFBIG'].includes(error.code);
    const failure =
      error instanceof VarveError
        ? error
        : new VarveError(full ? 'QUOTA_EXCEEDED' : 'STORE_FAILED', `${this.#dir} cannot be written: ${error.message}`, { cause: error });
    try {
      if (!full) throw failure; // after a failed sync nobody knows what is on the disk
      await this.#file.truncate(this.#size);
      await this.#file.datasync();
    } catch {
      this.#broken = failure;
    }
    throw failure;
  }

  async #recover() {
    const { fsp, path } = this.#node;
    const numbers = [];
    for (const file of await fsp.readdir(this.#dir)) {
      const number = /^journal-(\d+)$/.exec(file)?.[1];
      if (number !== undefined) numbers.push(Number(number));
      else if (file.endsWith('.tmp')) await fsp.rm(path.join(this.#dir, file), { force: true });
    }
    numbers.sort((a, b) => a - b);
    if (numbers.length === 0) return this.#compact();
    this.#number = numbers.at(-1);
    const file = path.join(this.#dir, `journal-${this.#number}`);
    const bytes = await fsp.readFile(file);
    let at = 0;
    // The ops of an earlier release come first.
    let released = null;
    const migrate = () => {
      for (const [table, key, value] of released?.records() ?? []) this.table(table).set(key, value);
      released = null;
    };
    for (let end; (end = bytes.indexOf(10, at)) >= 0; at = end + 1) {
      const ops = parseJournalLine(bytes.subarray(at, end));
      if (ops === null) break;
      if (ops[0][0] === 'set') {
        migrate();
        for (const [, table, key, value] of ops) this.table(table).set(key, value);
      } else for (const op of ops) (released ??= new BufferModel()).apply(op);
    }
    migrate();
    if (at < bytes.length) this.#refuseUnlessTorn(file, bytes, at);
    this.#file = await fsp.open(file, 'r+');
    if (at < bytes.length) {
      await this.#file.truncate(at);
      await this.#file.datasync();
    }
    this.#size = at;
    // Measured against its own size, a journal that grows a little at each start would never be compacted.
    for (const { records } of at > FILE_LIMITS.compactBytes ? this.tables.values() : []) {
      for (const record of records) this.#sizeWhenWritten += JSON.stringify(record).length;
    }
    for (const old of numbers.slice(0, -1)) await fsp.rm(path.join(this.#dir, `journal-${old}`), { force: true });
  }

  /** A torn line is the last one. Anything whole behind it means that the file was damaged later. */
  #refuseUnlessTorn(file, bytes, at) {
    for (let start = bytes.indexOf(10, at) + 1, end; start > 0 && (end = bytes.indexOf(10, start)) >= 0; start = end + 1) {
      if (parseJournalLine(bytes.subarray(start, end)) !== null) {
        throw new VarveError('STORE_CORRUPT', `${file} is damaged at byte ${at}, and whole entries follow: it is left as it is`);
      }
    }
  }

  /** Writes the tables as a new journal and moves over to it. */
  async #compact() {
    const { fsp, path } = this.#node;
    this.#lock.check();
    const lines = [''];
    for (const [table, { records }] of this.tables) {
      for (const [key, value] of records) {
        if (lines.at(-1).length > FILE_LIMITS.compactBytes) lines.push('');
        lines[lines.length - 1] += journalLine(JSON.stringify([['set', table, key, value]]));
      }
    }
    const next = path.join(this.#dir, `journal-${this.#number + 1}`);
    let file = null;
    let size = 0;
    try {
      file = await fsp.open(`${next}.tmp`, 'w+', 0o600);
      for (const line of lines) size += (await file.write(UTF8.encode(line))).bytesWritten;
      if (size !== lines.reduce((sum, line) => sum + utf8Length(line), 0)) throw new Error('a write was cut short');
      await file.sync();
      await fsp.rename(`${next}.tmp`, next);
      await this.#syncDirectory();
    } catch (error) {
      await file?.close();
      await fsp.rm(`${next}.tmp`, { force: true });
      await fsp.rm(next, { force: true }); // it would count at the next start
      if (this.#file === null) throw error;
      this.#sizeWhenWritten = this.#size; // the journal in use has everything; tried again when it has grown
      return;
    }
    const old = path.join(this.#dir, `journal-${this.#number}`);
    const oldFile = this.#file;
    this.#file = file;
    this.#number++;
    this.#size = this.#sizeWhenWritten = size;
    await oldFile?.close();
    await fsp.rm(old, { force: true });
  }

  async #replace(name, text) {
    const { fsp, path } = this.#node;
    const temporary = path.join(this.#dir, `${name}.tmp`);
    const file = await fsp.open(temporary, 'w', 0o600);
    await file.writeFile(text);
    await file.sync();
    await file.close();
    await fsp.rename(temporary, path.join(this.#dir, name));
    await this.#syncDirectory();
  }

  async #syncDirectory() {
    if (this.#node.process.platform === 'win32') return; // directories cannot be opened there
    const dir = await this.#node.fsp.open(this.#dir, 'r');
    await dir.sync();
    await dir.close();
  }
}

/** A store in a directory (Node.js): a journal that is synced before an append resolves. One process at a time. */
export function fileStore(dir) {
  if (typeof dir !== 'string' || dir === '') throw invalid('dir', 'fileStore needs the path of a directory');
  return new Store((name) => new FileBackend(dir, name).open(), {});
}
