// What no row of the cluster tells: the engine is asked for it while somebody looks.
import { signal, useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { useDesk } from '../state/view_state';

/** How often something was made or removed here. */
const changes = signal(0);

export async function changed(call: Promise<unknown>): Promise<void> {
  await call;
  changes.value += 1;
}

/** Nodes are asked again a little later whenever something has happened, and at once after a change made here. */
const settleMs = 2000;

export function useAsked<T>(path: string, isWanted = true) {
  const { cluster } = useDesk();
  const rows = useSignal<readonly T[]>([]);
  const trouble = useSignal('');
  const latest = cluster.happenings.value[0]?.time;
  const turn = changes.value;
  const seen = useRef(turn);
  useEffect(() => {
    if (!isWanted) return undefined;
    const read = () => cluster.engine.get<T[]>(path).then(
      (found) => {
        rows.value = found;
        trouble.value = '';
      },
      (error: unknown) => { trouble.value = error instanceof Error ? error.message : String(error); },
    );
    const timer = setTimeout(() => void read(), rows.peek().length && seen.current === turn ? settleMs : 0);
    seen.current = turn;
    return () => clearTimeout(timer);
  }, [latest, turn, isWanted]);
  return { rows: rows.value, trouble: trouble.value };
}
