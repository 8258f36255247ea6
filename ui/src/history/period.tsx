// What the views of a history share: the choice of the period, and the note about missing nodes.
import { Choice } from '../components/fields';
import { defineMessages } from '../text/messages';
import { type Gaps, hourSeconds, periodSeconds } from './history_api';

const msg = defineMessages({
  period: ['Period', 'Periodo'],
  missing: ['The history of {node} is missing: {error}', 'Falta el historial de {node}: {error}'],
});

const periods = [[hourSeconds, '1 h'], [24 * hourSeconds, '24 h'], [7 * 24 * hourSeconds, '7 d']] as const;

export const PeriodChoice = () => <Choice<number> label={msg('period')} value={periodSeconds.value} options={periods} change={(seconds) => { periodSeconds.value = seconds; }} />;

export function MissingHistory({ of }: { of: Gaps | undefined }) {
  return <>{of?.Unreachable?.map(({ Node, Error: error }) => <p key={Node} class="bad small">{msg('missing', { node: Node, error })}</p>)}</>;
}
