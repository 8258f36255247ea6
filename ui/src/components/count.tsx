// A number with a button on each side.
import { speak } from '../text/messages';

const say = speak({
  fewer: ['Decrease', 'Reducir'],
  more: ['Increase', 'Aumentar'],
});

interface Props {
  id: string;
  label: string;
  value: number;
  least?: number;
  most: number;
  change: (value: number) => void;
}

export function Count({ id, label, value, least = 0, most, change }: Props) {
  const set = (next: number) => change(Math.min(most, Math.max(least, next || 0)));
  return (
    <div class="entry">
      <label for={id}>{label}</label>
      <div class="step">
        <button type="button" class="button" aria-label={say('fewer')} disabled={value <= least} onClick={() => set(value - 1)}>−</button>
        <input
          id={id} class="field" inputmode="numeric" autocomplete="off" value={String(value)}
          onInput={(event) => set(parseInt(event.currentTarget.value.replace(/\D/g, ''), 10))}
        />
        <button type="button" class="button" aria-label={say('more')} disabled={value >= most} onClick={() => set(value + 1)}>+</button>
      </div>
    </div>
  );
}
