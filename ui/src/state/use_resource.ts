// Fetches what the change feed does not include, and keeps it current while it is displayed.
import { signal, useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { ApiError, messageOf } from '../api/client';
import { isResponding } from './cards';
import { visible } from './clock';
import type { Cluster } from './cluster';
import type { NodeRow } from './rows';
import { useViewState } from './view_state';

/** Counts the changes made from this tab. */
const changes = signal(0);

/** Fetches every displayed resource again once `call` has ended, because a failed call may have changed something too. */
export async function refreshAfter(call: Promise<unknown>): Promise<void> {
  await call.finally(() => { changes.value += 1; });
}

export interface Refresh {
  pollMs?: number;
  /** For a costly request, which the cluster's events do not repeat. */
  ignoresEvents?: boolean;
  /** For the preview of an action, which that action must not repeat. */
  isOnce?: boolean;
}

const eventDelayMs = 2000;

/** Calls `read` now and whenever its result may be outdated, one call at a time. Returns a function that stops it. */
function keepCurrent(cluster: Cluster, read: (stopped: AbortSignal) => Promise<void>, { pollMs = 0, ignoresEvents = false, isOnce = false }: Refresh): () => void {
  const controller = new AbortController();
  let timer: ReturnType<typeof setTimeout> | undefined;
  let dueAt = Infinity;
  let isReading = false;
  const arm = () => {
    clearTimeout(timer);
    if (!isReading && dueAt < Infinity && visible.peek() && !controller.signal.aborted) timer = setTimeout(() => void run(), dueAt - Date.now());
  };
  const readWithin = (ms: number) => {
    dueAt = Math.min(dueAt, Date.now() + ms);
    arm();
  };
  const run = async () => {
    dueAt = Infinity;
    isReading = true;
    await read(controller.signal);
    isReading = false;
    readWithin(pollMs || Infinity);
  };
  readWithin(0);
  const subscriptions = [visible.subscribe(arm)];
  if (!isOnce) subscriptions.push(changes.subscribe(() => readWithin(0)));
  if (!isOnce && !ignoresEvents) subscriptions.push(cluster.events.subscribe(() => readWithin(eventDelayMs)));
  return () => {
    controller.abort();
    clearTimeout(timer);
    for (const unsubscribe of subscriptions) unsubscribe();
  };
}

export interface Resource<T> {
  /** Unset until the first response. It stays after a later error. */
  value?: T | undefined;
  error?: string;
  status?: number;
}

/** Runs `load`, unless `key` is false. It never returns the result for an earlier `key`. */
export function useLoad<T>(key: string | false, load: (stopped: AbortSignal) => Promise<T>, refresh: Refresh = {}): Resource<T> {
  const { cluster } = useViewState();
  const state = useSignal<Resource<T> & { key?: string }>({});
  useEffect(() => {
    if (key === false) return undefined;
    let value: T | undefined;
    const read = async (stopped: AbortSignal) => {
      let failure = {};
      try {
        value = await load(stopped);
      } catch (error) {
        failure = { error: messageOf(error), status: error instanceof ApiError ? error.status : 0 };
      }
      if (!stopped.aborted) state.value = { key, value, ...failure };
    };
    return keepCurrent(cluster, read, refresh);
  }, [key, refresh.pollMs]);
  return state.value.key === key ? state.value : {};
}

export function useResource<T>(path: string | false, refresh?: Refresh): Resource<T> {
  const { engine } = useViewState().cluster;
  return useLoad(path, (stopped) => engine.get<T>(path || '', stopped), refresh);
}

export interface NodeResource<T> extends Resource<T> {
  node: NodeRow;
}

/** A browser has six connections to the server, and other requests need some of them. */
const maxConcurrentNodes = 4;

/** Requests `path` from each node that is up, or only from `only`. Each result appears as soon as it arrives. */
export function useEachNode<T>(path: string | false, refresh: Refresh = {}, only?: readonly string[]): NodeResource<T>[] {
  const { cluster } = useViewState();
  const nodes = cluster.nodes.value.filter((node) => isResponding(node) && (only?.includes(node.id) ?? true));
  const results = useSignal<Record<string, Resource<T>>>({});
  useEffect(() => {
    if (path === false) return undefined;
    const read = async (stopped: AbortSignal) => {
      const queue = nodes.map(({ id }) => id);
      const work = async () => {
        for (let id = queue.shift(); id && !stopped.aborted; id = queue.shift()) {
          const result = await cluster.engine.get<T>(cluster.pathOn(id, path), stopped).then((value) => ({ value }), (error: unknown) => ({ error: messageOf(error) }));
          if (!stopped.aborted) results.value = { ...results.peek(), [`${id} ${path}`]: result };
        }
      };
      await Promise.all(Array.from({ length: maxConcurrentNodes }, work));
    };
    return keepCurrent(cluster, read, refresh);
  }, [path, nodes.map(({ id }) => id).join()]);
  return path === false ? [] : nodes.map((node) => ({ node, ...results.value[`${node.id} ${path}`] }));
}

export const isPending = ({ value, error }: Resource<unknown>): boolean => value === undefined && !error;
