// The mock's images: those that its tasks run, and a few that only the local node has. Its registry has every image
// except "missing".
import type { ServerResponse } from 'node:http';
import type { MockResponse } from './routes';
import type { World } from './world';

const layerMs = 300;
const layers = [3_000_000, 28_000_000, 61_000_000];

interface Row {
  id: string;
  tags: string[];
  size: number;
  created: number;
  nodes: string[];
}

const idOf = (name: string): string => `sha256:${Buffer.from(name).toString('hex').padEnd(64, '0').slice(0, 64)}`;

export class Images {
  /** The sizes of the images that only the local node has, keyed by name. */
  private readonly localOnly = new Map([['postgres:15.8', 431_000_000], ['registro.casa:5000/tienda:1.7.0', 96_000_000]]);
  /** Images that were removed from the local node but remain on others. */
  private readonly removedLocally = new Set<string>();

  constructor(private readonly world: World) {}

  private get localNode(): string {
    return [...this.world.nodes.keys()][0] ?? '';
  }

  private rows(): Row[] {
    const all = new Map<string, Set<string>>([...this.localOnly.keys()].map((name) => [name, new Set([this.localNode])]));
    for (const task of this.world.tasks.values()) {
      if (!task.image || !task.node || (task.node === this.localNode && this.removedLocally.has(task.image))) continue;
      all.set(task.image, (all.get(task.image) ?? new Set()).add(task.node));
    }
    return [...all].map(([name, nodes]) => ({ id: idOf(name), tags: [name], size: this.localOnly.get(name) ?? 20_000_000 * (1 + (name.length % 9)), created: this.world.now() - 90_000 * name.length, nodes: [...nodes] }));
  }

  private containers(): object[] {
    const local = [...this.world.tasks.values()].filter((task) => task.node === this.localNode && task.wanted === 'running');
    return local.map((task) => ({ Names: [`/${task.id}`], Labels: { 'com.docker.swarm.service.name': this.world.services.get(task.service)?.name }, ImageID: idOf(task.image ?? '') }));
  }

  private prune(): MockResponse {
    const freed = [...this.localOnly.values()].reduce((sum, size) => sum + size, 0);
    this.localOnly.clear();
    return { status: 200, body: { SpaceReclaimed: freed } };
  }

  handle(method: string, path: string): MockResponse | null {
    if (path === '/containers/json') return { status: 200, body: this.containers() };
    if (path === '/panal/images') return { status: 200, body: this.rows() };
    if (path === '/system/df') return { status: 200, body: { Images: [...this.localOnly].map(([name, Size]) => ({ Id: idOf(name), RepoTags: [name], Size, SharedSize: 0, Containers: 0 })) } };
    if (path === '/images/prune') return this.prune();
    if (method !== 'DELETE' || !path.startsWith('/images/')) return null;
    const name = decodeURIComponent(path.slice('/images/'.length));
    if (!this.localOnly.delete(name)) this.removedLocally.add(name);
    return { status: 200, body: [{ Untagged: name }] };
  }

  /** Streams the progress of a pull, layer by layer. */
  async pull(name: string, response: ServerResponse): Promise<void> {
    const write = (line: object) => response.write(`${JSON.stringify(line)}\r\n`);
    const pause = () => new Promise((resolve) => setTimeout(resolve, layerMs));
    response.writeHead(200, { 'Content-Type': 'application/json' });
    write({ status: `Pulling from ${name}` });
    await pause();
    if (name.startsWith('missing')) return void response.end(`${JSON.stringify({ error: `manifest for ${name} not found` })}\r\n`);
    layers.forEach((total, i) => write({ status: 'Downloading', id: `layer${i}`, progressDetail: { current: total / 4, total } }));
    for (let i = 0; i < layers.length && !response.destroyed; i += 1) {
      await pause();
      write({ status: 'Download complete', id: `layer${i}`, progressDetail: {} });
    }
    await pause();
    if (!response.destroyed) this.localOnly.set(name, 92_000_000);
    response.end();
  }
}
