// The queue of image pulls. They run one at a time, because each occupies one of the browser's few connections. They
// continue when the user switches tabs in the UI.
import { signal } from '@preact/signals';
import type { ApiClient } from '../api/client';
import { refreshAfter } from '../state/use_resource';

export interface Pull {
  image: string;
  step: 'waits' | 'fetches' | 'unpacks' | 'here' | 'failed';
  /** Downloaded and total bytes of the layers that are known so far. */
  done: number;
  total: number;
  error: string;
  /** Cancels the pull and removes it from the list. */
  stop: () => void;
}

export const pulls = signal<readonly Pull[]>([]);

/** One progress message from the daemon. */
interface Line {
  status?: string;
  id?: string;
  progressDetail?: { current?: number; total?: number };
  error?: string;
}

/** Adds ":latest", because the API pulls every tag of an untagged reference. */
export function withTag(image: string): string {
  const name = image.slice(image.lastIndexOf('/') + 1);
  return /[:@]/.test(name) ? image : `${image}:latest`;
}

/** Sums the progress of a pull's layers. */
class Layers {
  private readonly all = new Map<string, { done: number; total: number }>();

  add({ status, id = '', progressDetail: { current = 0, total = 0 } = {} }: Line): Pick<Pull, 'step' | 'done' | 'total'> {
    const before = this.all.get(id);
    if (status === 'Downloading' && total) this.all.set(id, { done: current, total });
    if (before && (status === 'Download complete' || status === 'Pull complete')) before.done = before.total;
    const layers = [...this.all.values()];
    const sum = (key: 'done' | 'total') => layers.reduce((bytes, layer) => bytes + layer[key], 0);
    const isDownloaded = layers.length > 0 && layers.every((layer) => layer.done === layer.total);
    return { step: isDownloaded ? 'unpacks' : 'fetches', done: sum('done'), total: sum('total') };
  }
}

let last: Promise<void> = Promise.resolve();

export function pull(engine: ApiClient, image: string): void {
  const controller = new AbortController();
  const stop = () => {
    controller.abort();
    pulls.value = pulls.value.filter((item) => item.stop !== stop);
  };
  const update = (fields: Partial<Pull>) => { pulls.value = pulls.value.map((item) => (item.stop === stop ? { ...item, ...fields } : item)); };
  const run = async () => {
    if (controller.signal.aborted) return;
    const layers = new Layers();
    update({ step: 'fetches' });
    let error = '';
    const onLine = (line: Line) => {
      error ||= line.error ?? '';
      update(layers.add(line));
    };
    await refreshAfter(engine.follow<Line>(`/images/create?fromImage=${encodeURIComponent(withTag(image))}`, undefined, onLine, controller.signal));
    if (error) throw new Error(error);
    update({ step: 'here' });
  };
  pulls.value = [...pulls.value, { image, step: 'waits', done: 0, total: 0, error: '', stop }];
  last = last.then(run).catch((error: unknown) => update({ step: 'failed', error: error instanceof Error ? error.message : String(error) }));
}
