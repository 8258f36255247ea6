// Fetches resource lists that the change feed does not include.
import { signal, useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { useViewState } from '../state/view_state';

/** Counts the changes made from this tab. */
const changes = signal(0);

export async function refreshAfter(call: Promise<unknown>): Promise<void> {
  await call;
  changes.value += 1;
}

/** A list is fetched again this long after a cluster event, and immediately after a change from this tab. */
const debounceMs = 2000;

/**
 * With `pollMs`, a list that is not empty is also fetched at that interval while the document is visible. `toRows` is for a
 * response that is not a list itself.
 */
export function useResourceList<T, Body = T[]>(path: string, isEnabled = true, pollMs = 0, toRows = (body: Body) => body as T[]) {
  const { cluster } = useViewState();
  const rows = useSignal<readonly T[]>([]);
  const loadError = useSignal('');
  const latest = cluster.events.value[0]?.time;
  const version = changes.value;
  const seen = useRef(version);
  const read = () => cluster.engine.get<Body>(path).then(
    (found) => {
      rows.value = toRows(found);
      loadError.value = '';
    },
    (error: unknown) => { loadError.value = error instanceof Error ? error.message : String(error); },
  );
  useEffect(() => {
    if (!isEnabled) return undefined;
    const timer = setTimeout(() => void read(), rows.peek().length && seen.current === version ? debounceMs : 0);
    seen.current = version;
    return () => clearTimeout(timer);
  }, [latest, version, isEnabled]);
  useEffect(() => {
    if (!isEnabled || !pollMs) return undefined;
    const timer = setInterval(() => { if (rows.peek().length && !document.hidden) void read(); }, pollMs);
    return () => clearInterval(timer);
  }, [isEnabled]);
  return { rows: rows.value, lastError: loadError.value };
}
