// Images that are being fetched, one after the other: each holds one of the few connections that a browser opens to a
// server. They go on while another tab of the page is open.
import { signal } from '@preact/signals';
import type { Engine } from '../api/client';
import { changed } from './use_resource_list';

export interface Pull {
  image: string;
  step: 'waits' | 'fetches' | 'unpacks' | 'here' | 'failed';
  /** Of the layers that are known by now, in bytes. */
  done: number;
  total: number;
  error: string;
  /** Ends it, and takes it from the list. */
  stop: () => void;
}

export const pulls = signal<readonly Pull[]>([]);

/** What the engine says of a layer, or of the whole. */
interface Line {
  status?: string;
  id?: string;
  progressDetail?: { current?: number; total?: number };
  error?: string;
}

/** Without a tag the engine would fetch all that there are. */
export function withTag(image: string): string {
  const name = image.slice(image.lastIndexOf('/') + 1);
  return /[:@]/.test(name) ? image : `${image}:latest`;
}

/** Adds up its layers. */
class Layers {
  private readonly all = new Map<string, { done: number; total: number }>();

  take({ status, id = '', progressDetail: { current = 0, total = 0 } = {} }: Line): Pick<Pull, 'step' | 'done' | 'total'> {
    const before = this.all.get(id);
    if (status === 'Downloading' && total) this.all.set(id, { done: current, total });
    if (before && (status === 'Download complete' || status === 'Pull complete')) before.done = before.total;
    const layers = [...this.all.values()];
    const sum = (key: 'done' | 'total') => layers.reduce((bytes, layer) => bytes + layer[key], 0);
    const isHere = layers.length > 0 && layers.every((layer) => layer.done === layer.total);
    return { step: isHere ? 'unpacks' : 'fetches', done: sum('done'), total: sum('total') };
  }
}

let last: Promise<void> = Promise.resolve();

export function pull(engine: Engine, image: string): void {
  const end = new AbortController();
  const stop = () => {
    end.abort();
    pulls.value = pulls.value.filter((one) => one.stop !== stop);
  };
  const tell = (news: Partial<Pull>) => { pulls.value = pulls.value.map((one) => (one.stop === stop ? { ...one, ...news } : one)); };
  const run = async () => {
    if (end.signal.aborted) return;
    const layers = new Layers();
    tell({ step: 'fetches' });
    let error = '';
    const hear = (line: Line) => {
      error ||= line.error ?? '';
      tell(layers.take(line));
    };
    await changed(engine.follow<Line>(`/images/create?fromImage=${encodeURIComponent(withTag(image))}`, undefined, hear, end.signal));
    if (error) throw new Error(error);
    tell({ step: 'here' });
  };
  pulls.value = [...pulls.value, { image, step: 'waits', done: 0, total: 0, error: '', stop }];
  last = last.then(run).catch((error: unknown) => tell({ step: 'failed', error: error instanceof Error ? error.message : String(error) }));
}
