// Makes the published ports of lab services reachable from the browser. The lab's network is isolated, so `panal ui`
// forwards them.
import { useEffect, useState } from 'preact/hooks';
import { ApiClient } from './client';

/** Maps a published port to a port on 127.0.0.1. */
export type ForwardedPorts = ReadonlyMap<number, number>;

/** Every lab uses these subnets for its built-in sites. */
export const isLabAddress = (address: string): boolean => ['10.88.0.', '203.0.113.'].some((prefix) => address.startsWith(prefix));

/** With `isShown`, the ports are forwarded only if the lab is also the cluster on the Nodes page. */
export function useForwardedPorts(ports: readonly number[], isShown = false): ForwardedPorts {
  const [open, setOpen] = useState<ForwardedPorts>(new Map());
  useEffect(() => {
    for (const port of ports) {
      if (open.has(port)) continue;
      new ApiClient('/lab').post<{ port: number }>('/ports', { port, ...(isShown && { shown: true }) }).then(
        ({ port: localPort }) => setOpen((before) => new Map(before).set(port, localPort)),
        () => undefined,
      );
    }
  }, [ports.join()]);
  return open;
}
