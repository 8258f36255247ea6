// The lab's state as `panal ui` reports it, and the operations on it. Each operation also displays the equivalent
// `panal lab` command.
import { signal } from '@preact/signals';
import { ApiClient, ApiError } from '../api/client';
import { Feed } from '../api/feed';
import { shellQuote } from '../text/shell_quote';
import { type LabSite, type SiteOptions, defaultSite } from './site';

export interface LabNode {
  name: string;
  address: string;
  site: string;
  /** The role at creation. The cluster has the current role. */
  manager: boolean;
  power: boolean;
  network: boolean;
  /** The machine was added without joining the swarm. */
  alone?: boolean;
  /** The machine is being added or removed. */
  unfinished?: boolean;
}

export interface LabState {
  available: boolean;
  why?: string;
  /** Changes each time the lab starts. */
  id: string;
  /** The value of `panal lab --name`. */
  name: string;
  state: 'none' | 'starting' | 'up' | 'stopping';
  step: string;
  nodes: LabNode[];
  sites: LabSite[];
  /** The most recent image import. */
  image?: { name: string; here: boolean };
  error: string;
}

export interface Template {
  managers: number;
  workers: number;
}

export const templates: readonly Template[] = [
  { managers: 3, workers: 2 },
  { managers: 5, workers: 0 },
  { managers: 1, workers: 2 },
];

/** With 'nat', the swarm uses WireGuard, its managers are public, and its workers are behind one NAT. */
export const networkLayouts = ['plain', 'wireguard', 'nat'] as const;
export type NetworkLayout = (typeof networkLayouts)[number];

/** Returns the values of `panal lab up --site` for the layout 'nat'. */
function natPlacements({ managers, workers }: Template): string[] {
  const names = Array.from({ length: managers + workers }, (_, i) => `node${i + 1}`);
  return [`public=${names.slice(0, managers).join()}`, ...(workers ? [`home=${names.slice(managers).join()}`] : [])];
}

const joinArguments = (...args: (string | false | undefined)[]): string => args.filter(Boolean).join(' ');

/** The default of `panal lab --name`. */
const defaultName = 'lab';

export interface ProbeResult {
  address: string;
  answered: boolean;
  text: string;
}

export class Lab {
  readonly engine = new ApiClient('/lab');
  /** A random ID for this tab's terminals. */
  readonly terminal = Math.random().toString(36).slice(2);
  readonly state = signal<LabState | null>(null);
  /** The command that is equivalent to the last operation. */
  readonly command = signal('');
  /** The error of the last operation, if it failed. */
  readonly serverError = signal('');
  readonly feed = new Feed<Partial<LabState>>(this.engine, '', (line) => {
    if (line.available !== undefined) this.state.value = line as LabState;
  });

  stop(): void {
    this.feed.stop();
  }

  up(template: Template, layout: NetworkLayout): Promise<void> {
    const transport = layout === 'plain' ? undefined : 'wireguard';
    const sites = layout === 'nat' ? natPlacements(template) : [];
    const args = joinArguments(
      `up --managers ${template.managers} --workers ${template.workers}`, transport && `--transport ${transport}`, ...sites.map((site) => `--site ${site}`),
    );
    return this.runCommand(args, () => this.engine.post('/up', { ...template, transport, sites }));
  }

  down(): Promise<void> {
    return this.runCommand('down', () => this.engine.post('/down', {}));
  }

  /** With `alone`, the new machine does not join the swarm. */
  add({ alone, site }: { alone?: boolean; site?: string } = {}): Promise<void> {
    return this.runCommand(joinArguments('add', alone && '--alone', site && `--site ${site}`), () => this.engine.post('/nodes', { alone, site }));
  }

  remove(node: string): Promise<void> {
    return this.runCommand(`rm ${node}`, () => this.engine.del(`/nodes/${node}`));
  }

  power(node: string, on: boolean): Promise<void> {
    return this.runCommand(`${on ? 'start' : 'kill'} ${node}`, () => this.engine.post(`/nodes/${node}/power`, { on }));
  }

  network(node: string, on: boolean): Promise<void> {
    return this.runCommand(`${on ? 'heal' : 'cut'} ${node}`, () => this.engine.post(`/nodes/${node}/network`, { on }));
  }

  addSite(site: SiteOptions): Promise<void> {
    const args = joinArguments(
      `site add ${shellQuote(site.name)}`, site.nat !== defaultSite.nat && `--nat ${site.nat}`, site.mtu !== defaultSite.mtu && `--mtu ${site.mtu}`,
      site['no-fragments'] && '--no-fragments', site['no-udp'] && '--no-udp',
    );
    return this.runCommand(args, () => this.engine.post('/sites', site));
  }

  removeSite(site: string): Promise<void> {
    return this.runCommand(`site rm ${site}`, () => this.engine.del(`/sites/${site}`));
  }

  move(node: string, site: string): Promise<void> {
    return this.runCommand(`move ${node} ${site}`, () => this.engine.post(`/nodes/${node}/site`, { site }));
  }

  /** Makes an image available on every machine. */
  importImage(image: string): Promise<void> {
    return this.runCommand(`load ${shellQuote(image)}`, () => this.engine.post('/images', { image }));
  }

  /** Uploads a file to the current directory of this tab's terminal on the node, and returns that directory. */
  async upload(node: string, file: File, replaces: boolean): Promise<string> {
    const query = `name=${encodeURIComponent(file.name)}&terminal=${this.terminal}${replaces ? '&replace=1' : ''}`;
    return (await this.engine.upload<{ folder: string }>(`/nodes/${node}/files?${query}`, file)).folder;
  }

  /** Sends requests to a published port on each node in turn until `abort` fires. */
  probe(port: number, onResult: (result: ProbeResult) => void, abort: AbortSignal): void {
    this.engine.lines<ProbeResult>(`/ask?port=${port}`, onResult, abort).catch(() => undefined);
  }

  private async runCommand(args: string, call: () => Promise<unknown>): Promise<void> {
    const name = this.state.value?.name ?? defaultName;
    this.command.value = `panal lab ${name === defaultName ? '' : `--name ${name} `}${args}`;
    this.serverError.value = '';
    try {
      await call();
    } catch (error) {
      this.serverError.value = error instanceof ApiError ? error.message : String(error);
    }
  }
}
