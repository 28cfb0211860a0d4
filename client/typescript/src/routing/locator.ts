import { clock } from '../clock.js';
import { VarveError } from '../errors.js';
import { GetHeadRequest, LogServiceService } from '../generated/varve/v1/log_service.js';
import { MoveServiceService, MoveState } from '../generated/varve/v1/move_service.js';
import { type Cluster, FIRST_ATTEMPT_MS, type Method, type Reply } from '../transport/cluster.js';
import { isRetriable, unavailable } from '../transport/failure.js';

/** Once a cluster has the log, how long the others may take to report the same name. */
const GRACE_MS = 1_000;

/** A cluster that serves a log. */
export interface Location {
  cluster: Cluster;
  identity: Buffer;
}

interface Survey {
  open: Location[];
  errors: VarveError[];
}

/** Finds logs by asking all configured clusters. It ignores the hint in `LOG_MOVED`, which a restore invalidates. */
export class Locator {
  /** Clusters that missed the grace period. Lookups do not wait for them until they answer again. */
  private readonly silent = new Set<Cluster>();

  constructor(private readonly clusters: readonly Cluster[]) {}

  /** Rejects with a retriable error if the log is arriving, or may be in an unreachable cluster. */
  async find(log: string): Promise<Location> {
    let survey = await this.survey(log);
    if (survey.open.length === 0) await this.checkAbsence(log, survey);
    // The clusters answer at different times, so a moving log can appear in two of them, or in none.
    if (survey.open.length !== 1) survey = await this.survey(log);
    const [found, duplicate] = survey.open;
    if (!found) throw whyAbsent(log, survey);
    if (!duplicate) return found;
    const where = `at ${found.cluster.nodes.any()} and at ${duplicate.cluster.nodes.any()}`;
    throw new VarveError('FAILED_PRECONDITION', `the log "${log}" is open in two clusters, ${where}`, { field: 'log' });
  }

  /** Throws unless waiting for the log is pointless. */
  private async checkAbsence(log: string, survey: Survey): Promise<void> {
    if (survey.errors.some(isRetriable)) throw whyAbsent(log, survey);
    for (const reply of await Promise.all(this.clusters.map((one) => askAll(one, MoveServiceService.listMoves, {})))) {
      if (reply.error) {
        if (isRetriable(reply.error)) throw reply.error;
      } else if (reply.answer.moves[log]?.state === MoveState.MOVE_STATE_ARRIVING) {
        throw unavailable(`the log "${log}" is being moved, and its new cluster has not opened it yet`);
      }
    }
  }

  private survey(log: string): Promise<Survey> {
    const request = GetHeadRequest.create({ log });
    const pending = new Set(this.clusters);
    const survey: Survey = { open: [], errors: [] };
    let grace: NodeJS.Timeout | undefined;
    return new Promise<Survey>((resolve, reject) => {
      const finish = () => {
        for (const cluster of pending) this.silent.add(cluster);
        pending.clear();
        resolve(survey);
      };
      for (const cluster of this.clusters) {
        askAll(cluster, LogServiceService.getHead, request).then((reply) => {
          if (!isRetriable(reply.error)) this.silent.delete(cluster);
          if (!pending.delete(cluster)) return;
          if (reply.error) survey.errors.push(reply.error);
          else survey.open.push({ cluster, identity: Buffer.from(reply.answer.logIdentity) });
          const found = survey.open.length > 0;
          if ([...pending].every((other) => found && this.silent.has(other))) finish();
          else if (found) grace ??= clock.setTimeout(finish, GRACE_MS);
        }, reject);
      }
    }).finally(() => clock.clearTimeout(grace));
  }
}

/** `LOG_NOT_FOUND` only if every cluster says so: applications delete their copies of a dropped log. */
function whyAbsent(log: string, { errors }: Survey): VarveError {
  const cause = errors.find(isRetriable) ?? errors.find(({ code }) => code !== 'LOG_NOT_FOUND' && code !== 'LOG_MOVED');
  if (cause) return new VarveError(cause.code, `cannot locate the log "${log}": ${cause.message}`, { cause });
  return errors.find(({ code }) => code === 'LOG_MOVED') ?? (errors[0] as VarveError);
}

/** Asks all known nodes of a cluster at once. Returns the first final reply, or else the last failure. */
function askAll<Q, R>(cluster: Cluster, method: Method<Q, R>, request: Q): Promise<Reply<R>> {
  const over = new AbortController();
  const addresses = cluster.nodes.all();
  let outstanding = addresses.length;
  return new Promise<Reply<R>>((resolve, reject) => {
    for (const address of addresses) {
      cluster.ask(address, method, request, FIRST_ATTEMPT_MS, cluster.signals(over)).then((reply) => {
        if (--outstanding === 0 || !isRetriable(reply.error)) resolve(reply);
      }, reject);
    }
  }).finally(() => over.abort());
}
