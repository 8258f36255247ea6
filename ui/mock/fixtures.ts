// The clusters that the mock can serve: a small home cluster with optional problems, a standalone engine, and a cluster
// of any size.
import type { Change, NodeRow, ServiceRow, TaskRow } from '../src/state/rows';
import { World } from './world';

const gb = 2 ** 30;

export function homeCluster(isHealthy: boolean, isFrozen: boolean): World {
  const world = new World('casa', isFrozen);
  const now = world.now();
  const node = (name: string, overrides: Partial<NodeRow>) => {
    const row: NodeRow = { id: `n-${name}`, name, role: 'worker', state: 'ready', availability: 'active', os: 'linux', arch: 'amd64', cpus: 4, memory: 8 * gb, engine: '0.5.0', since: now - 800_000, ...overrides };
    if (row.role === 'manager') row.reachable = true;
    world.nodes.set(row.id, row);
  };
  node('laptop-ana', { role: 'manager', leader: true, cpus: 8, memory: 16 * gb, address: '127.0.0.1' });
  node('laptop-luis', { role: 'manager', address: '192.168.1.21' });
  node('oficina', { role: 'manager', address: '192.168.1.30' });
  node('nas', { memory: 4 * gb, labels: { disk: 'ssd' }, address: '192.168.1.40' });
  node('pi-cocina', { memory: 2 * gb, arch: 'arm64', address: '192.168.1.57', ...(isHealthy ? {} : { state: 'down', since: now - 48 }) });

  let age = 1_900_000;
  const service = (name: string, wanted: number, image: string, overrides: Partial<ServiceRow> = {}): ServiceRow => {
    age -= 60_000;
    const row: ServiceRow = { id: `s-${name.replace(/\W/g, '')}`, name, mode: 'replicated', wanted, running: wanted, image, created: now - age, updated: now - age, index: 10, ...overrides };
    world.services.set(row.id, row);
    return row;
  };
  const task = (owner: ServiceRow, slot: number, nodeName: string | null, state: string, since: number, overrides: Partial<TaskRow> = {}) => {
    const row: TaskRow = { id: world.id(), service: owner.id, state, wanted: 'running', since: now - since, created: now - since, image: owner.image ?? '', container: world.id(), ...overrides };
    if (slot) row.slot = slot;
    if (nodeName) row.node = `n-${nodeName}`;
    world.tasks.set(row.id, row);
  };
  const registry = 'registro.casa:5000';
  const shop = service('tienda', 6, `${registry}/tienda:1.8.0`, { ports: [{ published: 8080, target: 3000, protocol: 'tcp' }], networks: ['net1', 'net2'], previous: true,
    ...(isHealthy ? {} : { update: { state: 'updating', started: now - 74, done: 3, total: 6, image_before: `${registry}/tienda:1.7.3` } }) });
  const api = service('api', 4, `${registry}/api:3.2`, { ports: [{ published: 9000, target: 9000, protocol: 'tcp' }], networks: ['net1'], previous: true });
  const postgres = service('postgres', 1, 'postgres:16.4', { networks: ['net1'] });
  const redis = service('redis', 1, 'redis:7.2', { networks: ['net1'] });
  const thumbs = service('miniaturas', 5, `${registry}/miniaturas:0.9`, { networks: ['net1'], previous: true });
  const reports = service('informes', 2, `${registry}/informes:2.0`, { ports: [{ published: 8090, target: 80, protocol: 'tcp' }], networks: ['net1'], updated: now - 740 });
  Object.assign(world.specOf(reports).TaskTemplate, { Placement: { Constraints: ['node.labels.disk==ssd'] }, ...(!isHealthy && { Resources: { Reservations: { MemoryBytes: 2 * gb } } }) });
  const agent = service('agente', 5, `${registry}/agente:1.1`, { mode: 'global', running: isHealthy ? 5 : 4 });
  const hostileName = service('<img onerror=alert(1)>', 1, 'alpine:3.20', { created: now - 3100, updated: now - 3100 });

  const old = { image: isHealthy ? shop.image ?? '' : `${registry}/tienda:1.7.3` };
  task(shop, 1, 'laptop-ana', 'running', 66);
  task(shop, 2, 'laptop-luis', 'running', 44);
  task(shop, 3, 'oficina', 'running', 21);
  task(shop, 4, 'nas', isHealthy ? 'running' : 'starting', 4);
  task(shop, 5, 'oficina', 'running', 5402, old);
  task(shop, 6, 'laptop-luis', 'running', 5401, old);
  task(api, 1, 'laptop-ana', 'running', 260_000);
  task(api, 3, 'oficina', 'running', 260_000);
  task(api, 4, 'laptop-luis', 'running', 260_000);
  task(postgres, 1, 'laptop-ana', 'running', 1_700_000);
  task(redis, 1, 'oficina', 'running', 1_600_000);
  task(thumbs, 1, 'laptop-ana', 'running', 900_000);
  task(thumbs, 4, 'nas', 'running', 7300);
  task(reports, 1, 'nas', 'running', 420_000);
  task(hostileName, 1, 'oficina', 'running', 3100);
  for (const nodeName of ['laptop-ana', 'laptop-luis', 'oficina', 'nas', 'pi-cocina']) task(agent, 0, nodeName, 'running', 800_000);
  if (isHealthy) {
    task(api, 2, 'pi-cocina', 'running', 90_000);
    task(thumbs, 2, 'laptop-luis', 'running', 9000);
    task(thumbs, 3, 'pi-cocina', 'running', 7000);
    task(thumbs, 5, 'pi-cocina', 'running', 7000);
    task(reports, 2, 'nas', 'running', 700);
    return withRunningCounts(world);
  }
  const stopped = { wanted: 'shutdown' };
  task(api, 2, 'pi-cocina', 'running', 90_000, stopped);
  task(api, 2, 'nas', 'running', 40);
  task(thumbs, 3, 'pi-cocina', 'running', 7000, stopped);
  task(thumbs, 3, 'laptop-ana', 'running', 38);
  task(thumbs, 5, 'pi-cocina', 'running', 7000, stopped);
  task(thumbs, 5, 'oficina', 'preparing', 37);
  task(thumbs, 2, 'laptop-luis', 'failed', 35, { ...stopped, exit: 137, error: 'task: non-zero exit (137): out of memory', created: now - 9000 });
  task(thumbs, 2, 'laptop-luis', 'running', 33);
  task(reports, 2, null, 'pending', 740, { why: world.pendingReason(reports) });
  return withRunningCounts(world);
}

function withRunningCounts(world: World): World {
  for (const id of world.services.keys()) world.countRunning(id);
  return world;
}

const projectNames = ['immich', 'jellyfin', 'nextcloud', 'paperless', 'forgejo', 'vaultwarden', 'mealie', 'grafana', 'wiki', 'shop'];

/** Adds `count` stacks with two services and a site each. */
export function withProjects(world: World, count: number): World {
  for (let i = 0; i < count; i += 1) {
    const stack = `${projectNames[i % projectNames.length]}${i < projectNames.length ? '' : `-${Math.floor(i / projectNames.length) + 1}`}`;
    for (const [name, image] of [['web', `${stack}:2.4`], ['db', 'postgres:16.4']] as const) world.create({ name: `${stack}_${name}`, stack, mode: 'replicated', image, wanted: 1 });
    world.resources.ingress.Routes.push({
      Host: `${stack}.example.org`, Path: '/', Label: 'panal.ingress', Service: `${stack}_web`, ServiceID: '', Tasks: 1, ServingNodes: 5, ExpectedNodes: 5,
      Certificate: 'acme', Expires: '2030-03-04T05:06:07Z', Error: '', CertificateError: '',
    });
    world.dataSets.push({
      Project: stack, NodeID: 'n-nas', Node: 'nas', ID: (0x3f2a9c1d04b7 * (i + 1)).toString(16).slice(-12), Kind: i % 2 ? 'set-aside' : 'checkpoint',
      Time: new Date((world.now() - 7200 * (i + 1)) * 1000).toISOString(), Size: 0.4 * gb * (i + 1), Mounts: [`${stack}_db`, `/srv/${stack}/config`],
    });
  }
  return world;
}

/** An engine outside a swarm, with a Compose project and a standalone container. */
export function standaloneEngine(): World {
  const world = new World('', true);
  world.head = { cluster: undefined, swarm: 'none', secrets: [], configs: [] } as Partial<Change>;
  const now = world.now();
  const me = 'engine';
  world.nodes.set(me, { id: me, name: 'laptop-ana', state: 'ready', availability: 'active', os: 'linux', arch: 'amd64', cpus: 8, memory: 16 * gb, engine: '0.5.0' });
  const group = (id: string, name: string, stack: string, images: string[], state = 'running') => {
    const wanted = state === 'running' ? 'running' : 'shutdown';
    world.services.set(id, { id, name, stack, mode: 'container', wanted: wanted === 'running' ? images.length : 0, image: images[0] ?? '', created: now - 7000, updated: now - 7000 });
    images.forEach((image, i) => {
      const container = `${name}${i}`.padEnd(64, '0');
      world.tasks.set(container, { id: container, container, service: id, slot: stack ? i + 1 : 0, node: me, state, wanted, image, created: now - 7000, since: now - 6900 });
    });
  };
  group('blog/web', 'web', 'blog', ['nginx:1.27', 'nginx:1.27']);
  group('blog/db', 'db', 'blog', ['postgres:16.4']);
  group('pruebas', 'pruebas', '', ['alpine:3.20'], 'shutdown');
  return withRunningCounts(world);
}

export function largeCluster(nodes: number, tasks: number, isFrozen: boolean): World {
  const world = new World('oficina', isFrozen);
  const now = world.now();
  let seed = 7;
  const random = (below: number) => {
    seed = (seed * 16_807) % 2_147_483_647;
    return seed % below;
  };
  const managers = Math.min(5, nodes);
  const digits = String(nodes).length;
  const ids: string[] = [];
  for (let i = 0; i < nodes; i += 1) {
    const isManager = i < managers;
    const name = `${isManager ? 'mgr' : 'nodo'}-${String(isManager ? i + 1 : i - managers + 1).padStart(digits, '0')}`;
    const isDown = i === 17 || i === 38;
    ids.push(name);
    world.nodes.set(name, { id: name, name, role: isManager ? 'manager' : 'worker', leader: i === 1, state: isDown ? 'down' : 'ready', since: now - (isDown ? 95 : 90_000), address: '127.0.0.1', cpus: 16, memory: 64 * gb, arch: 'amd64', os: 'linux' });
  }
  const names = ['tienda', 'api', 'buscador', 'pagos', 'miniaturas', 'informes', 'correo', 'sesiones', 'pedidos', 'mapa', 'cola', 'precios', 'fotos', 'avisos', '<img onerror=alert(1)>'];
  const perService = Math.ceil(tasks / names.length);
  let remaining = tasks;
  names.forEach((name, i) => {
    const wanted = Math.min(perService, remaining);
    remaining -= wanted;
    const image = `registro:5000/${/^\w+$/.test(name) ? name : 'alpine'}:2.${i}`;
    const service: ServiceRow = { id: `s${i}`, name, mode: 'replicated', wanted, running: wanted, image, created: now - 900_000 + i, updated: now - 900_000, index: 1, previous: true, ...(i < 3 ? { ports: [{ published: 8080 + i, target: 80, protocol: 'tcp' }] } : {}) };
    world.services.set(service.id, service);
    for (let slot = 1; slot <= wanted; slot += 1) {
      let node = ids[managers + random(nodes - managers)] ?? '';
      while (world.nodes.get(node)?.state === 'down') node = ids[managers + random(nodes - managers)] ?? '';
      const id = world.id();
      const since = now - 600 - random(90_000);
      world.tasks.set(id, { id, service: service.id, slot, node, state: 'running', wanted: 'running', since, created: since, image, container: id });
    }
  });
  return withRunningCounts(world);
}

/** Fails `perSecond` random tasks every second until the mock exits. */
export function failTasksContinuously(world: World, perSecond: number): void {
  const tasks = () => [...world.tasks.values()].filter((task) => task.state === 'running' && task.wanted === 'running');
  setInterval(() => {
    const all = tasks();
    for (let i = 0; i < perSecond / 10; i += 1) {
      const task = all[Math.floor(Math.random() * all.length)];
      if (task) world.fail(task, 1);
    }
  }, 100);
}
