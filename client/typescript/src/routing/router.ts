import { list } from '../checks.js';
import type { ClientOptions, ClusterOptions } from '../client-options.js';
import { VarveError } from '../errors.js';
import { checkShape, SHAPES } from '../shapes.js';
import { Cluster } from '../transport/cluster.js';
import { Locator } from './locator.js';
import { LogRoute } from './log-route.js';
import { fixedRoute, type Route } from './route.js';

/** At least one cluster. */
export type Clusters = readonly [Cluster, ...Cluster[]];

/** The configured clusters of a client. */
export class Router {
  readonly clusters: Clusters;
  private readonly locator: Locator;

  constructor(options: ClientOptions) {
    this.clusters = [
      new Cluster(options),
      ...list('otherClusters', options.otherClusters ?? [], (field, own) => otherCluster(field, own, options)),
    ];
    this.locator = new Locator(this.clusters);
  }

  /** Every cluster has a log `default`, which never moves. The name means the first cluster's. */
  newRoute(log: string): Route {
    const [first, second] = this.clusters;
    return second && log !== '' && log !== 'default' ? new LogRoute(first, this.locator, log) : fixedRoute(first);
  }
}

function otherCluster(field: string, own: ClusterOptions, shared: ClientOptions): Cluster {
  checkShape(field, own, SHAPES.cluster);
  // Missing ones are not inherited: one cluster's token must never reach another.
  const { targets, tls, token, learnAddresses } = own;
  try {
    return new Cluster({ ...shared, targets, tls, token, learnAddresses });
  } catch (error) {
    if (!(error instanceof VarveError)) throw error;
    throw new VarveError(error.code, `${field}.${error.message}`, { field: `${field}.${error.field}` });
  }
}
