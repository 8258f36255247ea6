import { narrow } from '../theme/media';
import { useViewState } from '../state/view_state';
import { Columns } from './columns';
import { Dock } from './dock';
import { RecentEvents } from './recent_events';
import { ForwardedPortsProvider } from './ports';
import { Sidebar } from './sidebar';
import { HealthSummary } from './health_summary';

export function ClusterView() {
  const { cluster, dock } = useViewState();
  if (!cluster.info.value) return null;
  return (
    <>
      <HealthSummary />
      <div class="split">
        <div class={`board ${dock.value ? 'has-dock' : ''}`}>
          <div class="upper">
            <Columns />
            {!narrow.value && !dock.value && <RecentEvents />}
          </div>
          <Dock />
        </div>
        <ForwardedPortsProvider><Sidebar /></ForwardedPortsProvider>
      </div>
    </>
  );
}
