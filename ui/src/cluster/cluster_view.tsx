import { narrow } from '../theme/media';
import { useDesk } from '../state/view_state';
import { Columns } from './columns';
import { Dock } from './dock';
import { Latest } from './recent_events';
import { PortWays } from './ports';
import { Rail } from './sidebar';
import { Verdict } from './health_summary';

export function ClusterView() {
  const { cluster, dock } = useDesk();
  if (!cluster.about.value) return null;
  return (
    <>
      <Verdict />
      <div class="split">
        <div class={`board ${dock.value ? 'has-dock' : ''}`}>
          <div class="upper">
            <Columns />
            {!narrow.value && !dock.value && <Latest />}
          </div>
          <Dock />
        </div>
        <PortWays><Rail /></PortWays>
      </div>
    </>
  );
}
