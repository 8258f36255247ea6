import { computed } from '@preact/signals';
import { useMemo } from 'preact/hooks';
import { now, span } from '../state/clock';

/** An age that goes on by itself: only its text is written again. `say` puts it into a sentence. */
export function Aged({ since, say }: { since: number; say?: (age: string) => string }) {
  const text = useMemo(() => computed(() => {
    const age = span(now.value - since);
    return say ? say(age) : age;
  }), [since, say]);
  return <>{text}</>;
}
