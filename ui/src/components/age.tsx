import { computed } from '@preact/signals';
import { useMemo } from 'preact/hooks';
import { now, formatAge } from '../state/clock';

/** An age that updates every second without rendering its parent again. `format` embeds it in a sentence. */
export function Age({ since, format }: { since: number; format?: (age: string) => string }) {
  const text = useMemo(() => computed(() => {
    const age = formatAge(now.value - since);
    return format ? format(age) : age;
  }), [since, format]);
  return <>{text}</>;
}
