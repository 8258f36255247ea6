// The playground of this machine as `panal ui` tells of it, and what one can do to it. Each act is a command of `panal
// lab`, which the page shows, so that one learns it by the way.
import { signal } from '@preact/signals';
import { Engine, Refusal } from '../api/client';
import { Feed } from '../api/feed';
import { quoted } from '../text/shell_quote';

export interface LabNode {
  name: string;
  address: string;
  /** As it was made; the cluster knows what it is now. */
  manager: boolean;
  power: boolean;
  network: boolean;
  /** It was added without joining the cluster. */
  alone?: boolean;
  /** It is being added or removed. */
  unfinished?: boolean;
}

export interface LabLine {
  available: boolean;
  why?: string;
  /** Another one after each start. */
  id: string;
  /** As `panal lab --name` has it. */
  name: string;
  state: 'none' | 'starting' | 'up' | 'stopping';
  step: string;
  nodes: LabNode[];
  /** The last one that was to be brought. */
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

/** What `panal lab` means without --name. */
const usualName = 'lab';

export interface Answer {
  address: string;
  answered: boolean;
  text: string;
}

export class Lab {
  readonly engine = new Engine('/lab');
  /** What this page calls its terminals, one on each machine. */
  readonly terminal = Math.random().toString(36).slice(2);
  readonly line = signal<LabLine | null>(null);
  /** The last click as a command. */
  readonly command = signal('');
  /** What a click was answered with, if it was refused. */
  readonly refusal = signal('');
  readonly feed = new Feed<Partial<LabLine>>(this.engine, '', (line) => {
    if (line.available !== undefined) this.line.value = line as LabLine;
  });

  stop(): void {
    this.feed.stop();
  }

  up({ managers, workers }: Template): Promise<void> {
    return this.act(`up --managers ${managers} --workers ${workers}`, () => this.engine.post('/up', { managers, workers }));
  }

  down(): Promise<void> {
    return this.act('down', () => this.engine.post('/down', {}));
  }

  /** `alone`: to be joined to the cluster by hand. */
  add(alone = false): Promise<void> {
    return this.act(alone ? 'add --alone' : 'add', () => this.engine.post('/nodes', { alone }));
  }

  remove(node: string): Promise<void> {
    return this.act(`rm ${node}`, () => this.engine.del(`/nodes/${node}`));
  }

  power(node: string, on: boolean): Promise<void> {
    return this.act(`${on ? 'start' : 'kill'} ${node}`, () => this.engine.post(`/nodes/${node}/power`, { on }));
  }

  network(node: string, on: boolean): Promise<void> {
    return this.act(`${on ? 'heal' : 'cut'} ${node}`, () => this.engine.post(`/nodes/${node}/network`, { on }));
  }

  /** From this computer's engine, for services on all machines. */
  bring(image: string): Promise<void> {
    return this.act(`load ${quoted(image)}`, () => this.engine.post('/images', { image }));
  }

  /** The folder where the file is then: that of the page's terminal there. */
  async send(node: string, file: File, replaces: boolean): Promise<string> {
    const query = `name=${encodeURIComponent(file.name)}&terminal=${this.terminal}${replaces ? '&replace=1' : ''}`;
    return (await this.engine.send<{ folder: string }>(`/nodes/${node}/files?${query}`, file)).folder;
  }

  /** Asks a published port again and again, one node after the other. */
  ask(port: number, onAnswer: (answer: Answer) => void, end: AbortSignal): void {
    this.engine.lines<Answer>(`/ask?port=${port}`, onAnswer, end).catch(() => undefined);
  }

  private async act(words: string, call: () => Promise<unknown>): Promise<void> {
    const name = this.line.value?.name ?? usualName;
    this.command.value = `panal lab ${name === usualName ? '' : `--name ${name} `}${words}`;
    this.refusal.value = '';
    try {
      await call();
    } catch (error) {
      this.refusal.value = error instanceof Refusal ? error.message : String(error);
    }
  }
}
