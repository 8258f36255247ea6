// Ports of a playground's services as they open in this browser: `panal ui` leads to them, since nothing else of this
// computer reaches a playground.
import { useEffect, useState } from 'preact/hooks';
import { Engine } from './client';

/** By the published port: that of 127.0.0.1. */
export type Ways = ReadonlyMap<number, number>;

/** Where the nodes of every playground are. */
export const isOfPlayground = (address: string): boolean => address.startsWith('10.88.0.');

/** `isShown`: only if the playground is the cluster of the first tab, too. */
export function useWays(wanted: readonly number[], isShown = false): Ways {
  const [open, setOpen] = useState<Ways>(new Map());
  useEffect(() => {
    for (const port of wanted) {
      if (open.has(port)) continue;
      new Engine('/lab').post<{ port: number }>('/ports', { port, ...(isShown && { shown: true }) }).then(
        ({ port: here }) => setOpen((before) => new Map(before).set(port, here)),
        () => undefined,
      );
    }
  }, [wanted.join()]);
  return open;
}
