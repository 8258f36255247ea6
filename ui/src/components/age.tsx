import { computed } from '@preact/signals';
import { useMemo } from 'preact/hooks';
import { now, formatAge } from '../state/clock';
import { formatTime } from '../text/dates';
import { defineMessages } from '../text/messages';

const msg = defineMessages({
  ago: ['{t} ago', 'hace {t}'],
});

/** An age that updates every second without rendering its parent again. `format` embeds it in a sentence. */
export function Age({ since, format }: { since: number; format?: (age: string) => string }) {
  const text = useMemo(() => computed(() => {
    const age = formatAge(now.value - since);
    return format ? format(age) : age;
  }), [since, format]);
  return <>{text}</>;
}

const formatAgo = (t: string): string => msg('ago', { t });

/** Shows nothing for the time 0. */
export const Ago = ({ since }: { since: number }) => (since ? <span class="whole" title={formatTime(since)}><Age since={since} format={formatAgo} /></span> : null);
