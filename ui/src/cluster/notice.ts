import type { Shape } from '../state/rows';
import type { Verdict } from '../state/verdict';
import type { SelectedItem } from '../state/view_state';

export interface Notice {
  key: string;
  /** 'down' is an outage, 'bad' needs attention, and 'info' is informational. */
  level: 'down' | 'bad' | 'info';
  shape: Shape;
  hue?: number;
  title: string;
  /** The start time, if the detail includes an age. */
  since?: number;
  detail: (age: string) => string;
  selection: SelectedItem;
  /** It stands for an entry of the daemon's list of problems. */
  isListed?: boolean;
  verdict?: Verdict;
}
