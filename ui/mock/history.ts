// A mock of the history of events and usage.
import type { Events, Series, Usage } from '../src/history/history_api';
import type { World } from './world';

function eventsOf(world: World, Owner: string): Events {
  const event = (hours: number, Type: string, Detail = '') => (
    { Kind: 'stack', Owner, Service: 'web', Node: 'nas', Container: '', Count: 1, Type, Detail, Time: new Date((world.now() - hours * 3600) * 1000).toISOString() }
  );
  return { Events: [event(3, 'deployed', 'revision 4'), event(9, 'started'), event(9, 'oom-killed', 'its limit is <b>64 MB</b>')], Truncated: false };
}

function usageOf(world: World, query: URLSearchParams): Usage {
  const points = Number(query.get('points'));
  const Start = Number(query.get('since'));
  const name = query.get('name');
  const wave = (mean: number, seed: number) => ({ Mean: Array.from({ length: points }, (_, i) => mean * (1 + 0.3 * Math.sin(i / 23 + seed) + 0.06 * Math.sin(i * seed))) });
  const series = (Owner: string, Service: string, seed: number): Series => (
    { Kind: 'stack', Owner, Service, CPU: wave(0.01 * seed, seed), Memory: wave(seed * 30e6, seed), NetworkIn: wave(4000, seed), NetworkOut: wave(9000, seed), DiskWrite: wave(800, seed) }
  );
  const services = [...world.services.values()].filter((service) => !name || service.stack === name || service.name === name);
  const all = query.has('hosts') ? [series('host', '', 40)] : services.map((service) => series(service.stack ?? service.name, service.name, service.name.length));
  return { Start, Step: (world.now() - Start) / points, Series: all };
}

export const historyOf = (world: World, route: string, query: URLSearchParams): object =>
  (route === 'usage' ? usageOf(world, query) : route === 'events' ? eventsOf(world, query.get('name') ?? 'tienda') : { Lines: [], Truncated: false });
