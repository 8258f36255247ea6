// The mock's networks, secrets, configs and volumes.
import type { ClusterVolume } from '../src/resources/cluster_volumes';
import type { IngressReport } from '../src/resources/routes';
import type { Change, NetworkRow, SecretRow, VolumeRow } from '../src/state/rows';
import { MockBackups } from './backups';
import type { MockResponse } from './routes';
import type { World } from './world';

type Table = 'networks' | 'secrets' | 'configs';

const now = Date.now() / 1000;

/** The resources that the home cluster's services use. */
const serviceResources: Record<string, object> = {
  postgres: { Secrets: [{ SecretID: 'sec1', SecretName: 'db-password' }], Mounts: [{ Type: 'volume', Source: 'datos', Target: '/var/lib/postgresql' }] },
  tienda: { Configs: [{ ConfigID: 'con1', ConfigName: 'nginx.conf' }] },
};
export const resourcesUsedBy = (service: string): object => serviceResources[service] ?? {};

export class MockResources {
  private readonly networks: NetworkRow[] = [
    { id: 'net1', name: 'interna', driver: 'overlay', scope: 'swarm', subnet: '10.0.1.0/24' },
    { id: 'net2', name: 'publica', driver: 'overlay', scope: 'swarm', subnet: '10.0.2.0/24' },
    { id: 'net3', name: 'vieja', driver: 'overlay', scope: 'swarm', subnet: '10.0.3.0/24' },
  ];
  private readonly secrets: SecretRow[] = [{ id: 'sec1', name: 'db-password', created: now - 900_000, updated: now - 4000 }];
  private readonly configs: SecretRow[] = [{ id: 'con1', name: 'nginx.conf', created: now - 900_000 }];
  private volumes: VolumeRow[] | undefined;
  clusterVolumes: ClusterVolume[] = [];
  readonly backups = new MockBackups();
  ingress: IngressReport = { Routes: [], ProxyErrors: [] };
  /** The requests received so far, for tests to inspect. */
  readonly sent: unknown[] = [];

  constructor(private readonly emit: (line: Change) => void) {}

  rows(): Pick<Change, Table> {
    return { networks: this.networks, secrets: this.secrets, configs: this.configs };
  }

  add(table: Table, name: string, overrides: Partial<NetworkRow> = {}): string {
    const row = { id: `${table}-${name}`, name, created: Date.now() / 1000, ...overrides };
    this[table].push(row);
    this.emit({ [table]: [row] });
    return row.id;
  }

  drop(table: Table, id: string): void {
    const index = this[table].findIndex((row) => row.id === id);
    if (index < 0) return;
    this[table].splice(index, 1);
    this.emit({ gone: { [table]: [id] } });
  }

  has = (table: Table, name: string): boolean => this[table].some((row) => row.name === name);

  private handleVolumes(method: string, name: string, body: unknown, world: World): MockResponse {
    this.volumes ??= [...world.nodes.keys()].slice(0, 3).map((node) => ({ name: 'datos', driver: 'local', node }));
    const me = [...world.nodes.keys()][0] ?? '';
    if (method === 'POST') {
      const { Name, Driver } = body as { Name: string; Driver: string };
      if (Driver !== 'local') return { status: 404, body: { message: `error looking up volume plugin ${Driver}: plugin "${Driver}" not found` } };
      this.volumes.push({ name: Name, driver: Driver, node: me });
      return { status: 201, body: { Name } };
    }
    if (method === 'GET') return { status: 200, body: this.volumes };
    this.clusterVolumes = this.clusterVolumes.filter((volume) => volume.Name !== name);
    this.volumes = this.volumes.filter((row) => row.name !== name || row.node !== me);
    return { status: 204 };
  }

  handle(method: string, path: string, query: URLSearchParams, body: unknown, world: World): MockResponse | null {
    if (path.startsWith('/panal/backups')) return this.backups.handle(path.slice('/panal/backups'.length), body);
    if (path === '/panal/ingress') return { status: 200, body: this.ingress };
    if (path === '/panal/cluster-volumes') return { status: 200, body: this.clusterVolumes };
    if (path === '/panal/volumes') return this.handleVolumes('GET', '', body, world);
    const [, kind, id = ''] = /^\/(volumes|networks|secrets|configs)(?:\/(.+))?$/.exec(decodeURIComponent(path)) ?? [];
    if (!kind) return null;
    if (method !== 'GET') this.sent.push(body ?? `${method} ${path}`);
    if (kind === 'volumes') return this.handleVolumes(method, id, body, world);
    const table = kind as Table;
    if (method === 'GET') {
      const stack = /namespace=([^"]*)/.exec(query.get('filters') ?? '')?.[1];
      return { status: 200, body: this[table].filter((row) => !stack || row.name.startsWith(`${stack}_`)).map((row) => ({ ID: row.id, Name: row.name })) };
    }
    if (method === 'DELETE') {
      this.drop(table, id);
      return { status: 204 };
    }
    const { Name, IPAM } = body as { Name: string; IPAM?: { Config: { Subnet: string }[] } };
    if (this.has(table, Name)) return { status: 409, body: { message: `rpc error: code = AlreadyExists desc = ${kind.slice(0, -1)} ${Name} already exists` } };
    const overrides = table === 'networks' ? { driver: 'overlay', scope: 'swarm', subnet: IPAM?.Config[0]?.Subnet ?? '10.0.9.0/24' } : {};
    return { status: 201, body: { ID: this.add(table, Name, overrides) } };
  }
}
