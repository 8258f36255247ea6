import { Icon } from '../components/icon';
import { type WorkloadState, isUnknown, shapeOfState } from '../state/verdict';
import { stateLabel } from './format';

const severities: readonly WorkloadState[] = ['stopped', 'working', 'starting', 'unknown', 'waiting', 'failing'];

/** A larger number needs more attention. */
export const severityOf = (state: WorkloadState): number => severities.indexOf(isUnknown(state) ? 'unknown' : state);

/** A state as a colored shape with its name, and the reason below it. */
export function StateBadge({ state, count = '', message = '' }: { state: WorkloadState; count?: string; message?: string | undefined }) {
  return (
    <>
      <span class={`state is-${isUnknown(state) ? 'unknown' : state}`}><Icon of={state === 'stopped' ? 'stop' : shapeOfState(state)} />{stateLabel(state)}{count && <span class="muted">{count}</span>}</span>
      {message && <div class="muted small why">{message}</div>}
    </>
  );
}
