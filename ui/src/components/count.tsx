// A number field with decrement and increment buttons.
import { defineMessages } from '../text/messages';

const msg = defineMessages({
  fewer: ['Decrease', 'Reducir'],
  more: ['Increase', 'Aumentar'],
});

interface Props {
  id: string;
  label: string;
  value: number;
  min?: number;
  max: number;
  change: (value: number) => void;
}

export function Count({ id, label, value, min = 0, max, change }: Props) {
  const set = (next: number) => change(Math.min(max, Math.max(min, next || 0)));
  return (
    <div class="entry">
      <label for={id}>{label}</label>
      <div class="step">
        <button type="button" class="button" aria-label={msg('fewer')} disabled={value <= min} onClick={() => set(value - 1)}>−</button>
        <input
          id={id} class="field" inputmode="numeric" autocomplete="off" value={String(value)}
          onInput={(event) => set(parseInt(event.currentTarget.value.replace(/\D/g, ''), 10))}
        />
        <button type="button" class="button" aria-label={msg('more')} disabled={value >= max} onClick={() => set(value + 1)}>+</button>
      </div>
    </div>
  );
}
